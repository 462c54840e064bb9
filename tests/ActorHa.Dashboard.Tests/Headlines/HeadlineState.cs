using ActorHa.Agent;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.World;
using static ActorHa.Dashboard.Tests.SimulatedOutage;

namespace ActorHa.Dashboard.Tests;

/// <summary>A row of the table of states in docs/monitoring.md.</summary>
/// <param name="Name">The state.</param>
/// <param name="Play">Brings it about.</param>
/// <param name="Headline">What is down.</param>
/// <param name="Why">Words of the cause, and of whether waiting helps.</param>
/// <param name="Command">The one next step.</param>
internal sealed record HeadlineState(string Name, Action<SimulatedOutage> Play, string Headline, string[] Why, string? Command)
{
    public static readonly IReadOnlyList<HeadlineState> All =
    [
        new("healthy", _ => { }, "Yes", ["All VMs would be back"], null),
        new("a fence under way", HangWithSlowDevice, "mail is down", ["applejack has stopped responding", "Please wait"], null)
        {
            Folded = ["not-proven-off"],
        },
        new("a few seconds of silence", HangBriefly, "mail may be down", ["applejack has stopped responding", "Please wait"], null),
        new("a guest that is stopped", site => Order(site, new WantVm(new("mail"), false, "root")), "Yes", ["mail is stopped"], null),
        new("lost storage", LoseStorage, "mail is down", ["mail cannot use its disks on applejack"], null) { Sent = ["storage-lost"] },
        new("a pulled cord", PullCord, "mail is down", ["waiting will not help"], "actorha fence confirm applejack")
        {
            Device = DeviceKind.Bmc,
            Folded = ["not-proven-off", "not-protected"],
            Sent = ["vm-down"],
        },
        new("the wait after a boot", FailPower, "blogs, mail are down",
            ["rainbowdash has just booted", "for applejack", "Please wait"], null)
        {
            Folded = ["vm-waits"],
        },
        new("the wait after a boot, on the witness", FailPower, "blogs, mail are down",
            ["rainbowdash has just booted", "Please wait"], null)
        {
            SeenBy = Witness,
            Folded = ["vm-waits"],
        },
        new("no majority", LoseMajority, "mail may be down, and rainbowdash has no majority",
            ["applejack and witness do not answer", "mail was on applejack", "Waiting helps only if", "actorha cluster recover"],
            "actorha alarm not-quorate")
        {
            Device = DeviceKind.Bmc,
            Folded = ["not-quorate"],
            Sent = ["vm-down", "not-quorate"],
        },
        new("no majority, beside a host with power", HangWithoutWitness, "mail may be down, and rainbowdash has no majority",
            ["applejack has power"], "actorha alarm not-quorate")
        {
            Folded = ["not-quorate"],
            Sent = ["not-quorate"],
        },
        new("no majority after a boot", site => BootWithoutWitness(site, isOtherHostUp: false),
            "blogs, mail may be down, and rainbowdash has no majority",
            ["applejack and witness do not answer", "cannot read the journal", "actorha cluster recover"], "actorha alarm not-quorate")
        {
            Sent = ["not-quorate"],
        },
        new("no majority after a boot, beside a running host", site => BootWithoutWitness(site, isOtherHostUp: true),
            "blogs, mail may be down, and rainbowdash has no majority", ["witness does not answer"], "actorha alarm not-quorate")
        {
            Sent = ["not-quorate"],
        },
        new("excluded", site => Return(site, hasNewSecrets: true), "applejack is no longer a member", ["new CA", "Waiting will not help"],
            "actorha member replace applejack")
        {
            SeenBy = First,
            Folded = ["heartbeat-key"],
        },
        new("excluded, with the old keys", site => Return(site, hasNewSecrets: false), "applejack is no longer a member",
            ["another host has recovered", "Waiting will not help"], "actorha member replace applejack")
        {
            SeenBy = First,
            Folded = ["read-only"],
        },
        new("recovered alone", site => site.Recover(), "applejack is off",
            ["recovered without applejack and witness", "Keep applejack off"], "actorha member replace witness")
        {
            Folded = ["no-tolerance"],
        },
        new("no Proxmox quorum", LoseProxmoxQuorum, "Proxmox VE has no quorum on rainbowdash", ["Waiting helps only if"], "pvecm status")
        {
            Folded = ["proxmox-quorum"],
            Sent = ["proxmox-quorum"],
        },
        new("a lowered vote", LowerVote, "mail is back after", ["only without the QDevice", "Check the network"],
            "actorha power on applejack")
        {
            Folded = ["no-tolerance"],
            Sent = ["recovery", "no-tolerance"],
        },
        new("maintenance", site => Order(site, new SetMaintenance(true, null, "root")), "No", ["Maintenance is on"],
            "actorha maintenance off")
        {
            Sent = ["maintenance"],
        },
        new("observe mode", site => Order(site, new Unprotect("root")), "No", ["observe mode"], "actorha protect"),
        new("observe mode, with a lost host", LoseHostInObserveMode, "mail is down", ["Nothing fails over in observe mode"], null)
        {
            Folded = ["no-tolerance"],
            Sent = ["no-tolerance"],
        },
    ];

    public string SeenBy { get; init; } = Second;

    public DeviceKind Device { get; init; } = DeviceKind.Chassis;

    /// <summary>The alarms that the headline explains.</summary>
    public string[] Folded { get; init; } = [];

    /// <summary>The names of the notifications of the member's present agent.</summary>
    public string[] Sent { get; init; } = [];

    public static HeadlineState Named(string name) => All.Single(state => state.Name == name);

    public SimulatedOutage Begin()
    {
        var site = new SimulatedOutage(SeenBy, Device);
        Play(site);
        return site;
    }

    private static void HangWithSlowDevice(SimulatedOutage site)
    {
        site.World.Chassis.ShowsOffAfter = TimeSpan.FromSeconds(8);
        site[First].Freeze(kernelLives: false);
        site.Run(15);
    }

    private static void HangBriefly(SimulatedOutage site)
    {
        site[First].Freeze(kernelLives: false);
        site.Run(5);
    }

    private static void LoseStorage(SimulatedOutage site)
    {
        site.World.Guests.DiskErrors.Add(new(First));
        site.Run(40);
    }

    private static void PullCord(SimulatedOutage site)
    {
        site[First].Supply.SetCord(isIn: false);
        site.Run(300);
    }

    private static void FailPower(SimulatedOutage site)
    {
        site[First].BootTime = TimeSpan.FromSeconds(200);
        foreach (var member in site.World.Members) member.Machine.Supply.SetMains(isThere: false);
        site.Run(10);
        foreach (var member in site.World.Members) member.Machine.Supply.SetMains(isThere: true);
        site.Run(55);
    }

    private static void LoseMajority(SimulatedOutage site)
    {
        site[First].Supply.SetCord(isIn: false);
        site.Run(45);
        site[Witness].Supply.SetCord(isIn: false);
        site.Run(75);
    }

    private static void HangWithoutWitness(SimulatedOutage site)
    {
        site[Witness].Supply.SetCord(isIn: false);
        site[First].Freeze(kernelLives: false);
        site.Run(90);
    }

    private static void BootWithoutWitness(SimulatedOutage site, bool isOtherHostUp)
    {
        site[Witness].Supply.SetCord(isIn: false);
        site[First].Supply.SetCord(isIn: isOtherHostUp);
        site.World[First].EtcdUp = false;
        site[Second].PowerOff(fence: false);
        site[Second].PowerOn();
        site.Run(90);
    }

    private static void Return(SimulatedOutage site, bool hasNewSecrets)
    {
        site.Recover();
        site.World.Recovery.HasNewSecrets = hasNewSecrets;
        site[First].Supply.SetCord(isIn: true);
        site[First].PowerOn();
        site.Run(90);
        if (hasNewSecrets) site.Views.OwnAlarms.Add(AlarmKind.HeartbeatKey.Raise("the key-file must be the same", $"{First} and {Second}"));
    }

    private static void LoseProxmoxQuorum(SimulatedOutage site)
    {
        site.Views.ProxmoxQuorum[First] = ProxmoxQuorumText.Yes;
        site.Views.ProxmoxQuorum[Second] = ProxmoxQuorumText.No;
        site.Views.OwnAlarms.Add(AlarmKind.ProxmoxQuorum.Raise("Proxmox VE has no quorum", Second));
        site.Run(20);
    }

    private static void LowerVote(SimulatedOutage site)
    {
        site.World.Corosync.IsQDeviceDead = true;
        site[First].PowerOff(fence: false);
        site.Views.ProxmoxQuorum[Second] = ProxmoxQuorumText.Lowered;
        site.Run(60);
    }

    private static void Order(SimulatedOutage site, Command command)
    {
        site.World[Second].Command(command);
        site.Run(30);
    }

    private static void LoseHostInObserveMode(SimulatedOutage site)
    {
        Order(site, new Unprotect("root"));
        site[First].PowerOff(fence: false);
        site.Run(40);
    }
}
