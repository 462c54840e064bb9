using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>What one page of the manual asks the reader to have, and how the reader's hypervisor makes and deletes guests.</summary>
internal abstract class ReferenceSite(SiteMachines machines)
{
    /// <summary>How much a guest may lose when its host fails.</summary>
    public virtual TimeSpan MaxDataLoss => TimeSpan.Zero;

    /// <summary>Whether its guests wait for their fenced host, because a failover would lose writes.</summary>
    public bool WaitsForHost => MaxDataLoss > TimeSpan.Zero;

    /// <summary>The file in which its counting container lists its completed writes; null if it has no container.</summary>
    public virtual string? ContainerWrites => null;

    protected SiteMachines Machines => machines;

    /// <summary>Adds its fence devices and links to three plain machines.</summary>
    public abstract SiteDescription Describe(SiteDescription site);

    /// <summary>Provides what the page lists before its first command.</summary>
    public abstract Task PrepareAsync();

    /// <summary>Does what a section leaves to the reader before its commands.</summary>
    public virtual Task BeforeSectionAsync(string section) => Task.CompletedTask;

    /// <summary>After the page: makes sure that mail and lists are protected guests that count.</summary>
    public virtual Task AddCountingGuestsAsync() => Task.CompletedTask;

    /// <summary>Creates and starts a guest that starts with its host. The referee's guests count, on their disk and serial line.</summary>
    public abstract Task CreateGuestAsync(string host, string name, bool isLocal);

    /// <summary>Stops and deletes an unmanaged guest.</summary>
    public abstract Task DeleteGuestAsync(string host, string name);

    /// <summary>Protects a new guest, as the page does.</summary>
    public virtual Task ProtectAsync(string host, string name) => machines.Console.RunAsync(host, $"vm add {name} --yes");

    /// <summary>The command line of the small guest's kernel. Its host and epoch never change, as nothing in a user's guest does.</summary>
    protected static string KernelArguments(string name) => $"ah.vm={name} ah.host=any ah.epoch=0 ah.slow ah.resume";
}
