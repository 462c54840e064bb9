using Microsoft.AspNetCore.Components;

namespace ActorHa.Dashboard.Pages;

/// <summary>A page that shows the cluster.</summary>
public abstract class ClusterPage : ComponentBase
{
    /// <summary>The cluster now.</summary>
    [Parameter]
    public required DashboardSnapshot Picture { get; set; }

    /// <summary>Whether the visitor gets buttons.</summary>
    [Parameter]
    public bool MayAct { get; set; }
}
