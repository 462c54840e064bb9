using Microsoft.AspNetCore.Http;

namespace ActorHa.Dashboard;

/// <summary>The dashboard's buttons. What can lose data, or changes the configuration freely, stays in the terminal.</summary>
public enum DashboardActionKind
{
    /// <summary><c>actorha vm move</c>.</summary>
    Move,

    /// <summary><c>actorha vm start</c>.</summary>
    Start,

    /// <summary><c>actorha vm stop</c>.</summary>
    Stop,

    /// <summary><c>actorha vm add</c>.</summary>
    Protect,

    /// <summary><c>actorha standby on</c>.</summary>
    StandbyOn,

    /// <summary><c>actorha standby off</c>.</summary>
    StandbyOff,

    /// <summary><c>actorha maintenance on</c>.</summary>
    MaintenanceOn,

    /// <summary><c>actorha maintenance off</c>.</summary>
    MaintenanceOff,

    /// <summary><c>actorha power on</c>.</summary>
    PowerOn,
}

/// <summary>The action behind a dashboard button.</summary>
/// <param name="Kind">The kind of action.</param>
/// <param name="Vm">A VM's name, or an unprotected guest's ID; empty if the action is about none.</param>
/// <param name="Host">The host that the action is about, or a move's target; empty if there is none.</param>
public sealed record DashboardAction(DashboardActionKind Kind, string Vm = "", string Host = "")
{
    internal string Query => $"do={Kind}&vm={Uri.EscapeDataString(Vm)}&host={Uri.EscapeDataString(Host)}";

    /// <exception cref="InvalidDataException">There is no such button.</exception>
    internal static DashboardAction Of(IQueryCollection query) => Enum.GetNames<DashboardActionKind>().Contains($"{query["do"]}")
        ? new(Enum.Parse<DashboardActionKind>($"{query["do"]}"), $"{query["vm"]}", $"{query["host"]}")
        : throw new InvalidDataException();
}
