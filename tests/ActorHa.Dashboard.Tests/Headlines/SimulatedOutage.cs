using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Dashboard.Tests;

/// <summary>A new site of Proxmox VE with a QDevice: mail runs on applejack and blogs on rainbowdash.</summary>
internal sealed class SimulatedOutage : IDisposable
{
    public const string First = "applejack", Second = "rainbowdash", Witness = "witness";

    private readonly string _seenBy;
    private SimulatedViews? _views;

    /// <param name="seenBy">The member whose views are kept.</param>
    /// <param name="device">The fence device.</param>
    /// <param name="isReplicated">Whether mail is on a local ZFS pool.</param>
    public SimulatedOutage(string seenBy, DeviceKind device, bool isReplicated = false)
    {
        _seenBy = seenBy;
        World.UseDevices([device]);
        World.Corosync.IsUsed = World.Corosync.HasQDevice = World.HostsSign = true;
        World.Storage.HasDrivers = World.Operations = isReplicated;
        if (isReplicated) World.Storage.Zfs.Replicate(new("mail"));
        var config = Site.Config(site =>
        {
            var hosts = SiteSize.Two.Hosts;
            (site.HasFileDefaults, site.Devices) = (true, [device]);
            site.Vms.Clear();
            site.Vms[new("mail")] = Site.Builder.Vm(50, 64, [hosts[0], hosts[1]]) with
            {
                Driver = "proxmox",
                MaxDataLoss = isReplicated ? TimeSpan.FromMinutes(10) : null,
            };
            site.Vms[new("blogs")] = Site.Builder.Vm(50, 64, [hosts[1], hosts[0]]) with { Driver = "proxmox" };
        });
        World.Boot(config with { Notify = config.Notify.Add("ops", new("command", ImmutableSortedDictionary<string, string>.Empty)) });

        // A member that hears no sender of notifications sends for itself after 30 s.
        Run(35);
    }

    public WorldModel World { get; } = new();

    public SimulatedViews Views => _views!;

    public SimMachine this[string member] => World[member].Machine;

    /// <summary>Lets time pass, in steps of the notifications' interval.</summary>
    public void Run(int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 5)
        {
            World.Run(5);
            if (World[_seenBy].Mind is not { } agent) continue;
            if (_views?.Agent != agent)
            {
                _views?.Dispose();
                _views = new(World, World[_seenBy], _views);
            }
            _views.Follow();
        }
    }

    /// <summary>applejack and the witness are lost, and rainbowdash goes on alone.</summary>
    public void Recover()
    {
        this[Witness].Supply.SetCord(isIn: false);
        this[First].Supply.SetCord(isIn: false);
        Run(30);
        World.Recovery.Recover(World[Second]);
        Run(60);
    }

    public void Dispose() => _views?.Dispose();
}
