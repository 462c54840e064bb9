using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The source site: two blades, a witness, four VMs; one is not marked for failover, one does not fit on the survivor.</summary>
public static class Site
{
    /// <summary>The configuration. Further hosts of a larger site are like the second one.</summary>
    public static ClusterConfig Config(Action<Builder>? change = null, SiteSize? size = null)
    {
        size ??= SiteSize.Two;
        var b = new Builder();
        foreach (var (i, host) in size.Hosts.Index().Skip(2)) b.Hosts[host] = new(256, [new([new("ims", $"{i + 1}")])]);
        change?.Invoke(b);
        var devices = ImmutableSortedDictionary<string, DeviceConfig>.Empty;
        foreach (var (i, host) in size.Hosts.Index())
        {
            var levels = b.Devices.Select(kind => kind.For(slot: i + 1)).ToList();
            devices = devices.SetItems(levels.Select(level => KeyValuePair.Create(level.Plug.Device, level.Device)));
            if (b.Devices is [DeviceKind.Chassis] || b.Hosts.GetValueOrDefault(host) is not { Fencing.IsEmpty: false } fenced) continue;
            b.Hosts[host] = fenced with { Fencing = [.. levels.Select(level => new FenceLevel([level.Plug]))] };
        }

        var (hosts, vms) = (b.Hosts.ToImmutableSortedDictionary(), b.Vms.ToImmutableSortedDictionary());
        var config = new ClusterConfig("ppnrw", hosts, [.. size.Witnesses], vms, devices, b.Timers, b.Policies)
        {
            ObserveFirst = b.ObserveFirst,
            Links = b.OnSecondLink.Count == 0 ? ClusterConfig.None.Links : ClusterConfig.None.Links.Add(
                Network.Second,
                new(b.OnSecondLink.ToImmutableSortedDictionary(m => m, m => $"198.51.100.{b.OnSecondLink.IndexOf(m) + 1}"))),
        };
        return b.HasFileDefaults ? SiteDefaults.Complete(config, b.IsWritten) : config;
    }

    /// <summary>What a test may change.</summary>
    public sealed class Builder
    {
        private static readonly ImmutableArray<MemberName> AppleFirst = [new("applejack"), new("rainbowdash")];

        /// <summary>Hosts.</summary>
        public Dictionary<MemberName, HostConfig> Hosts { get; } = new()
        {
            [new("applejack")] = new(512, [new([new("ims", "1")])]),
            [new("rainbowdash")] = new(256, [new([new("ims", "2")])]),
        };

        /// <summary>VMs.</summary>
        public Dictionary<VmName, VmConfig> Vms { get; } = new()
        {
            [new("mail")] = Vm(100, 96, AppleFirst),
            [new("lists")] = Vm(80, 96, AppleFirst),
            [new("tickets")] = Vm(60, 128, AppleFirst),
            [new("monitor")] = Vm(10, 64, [new("applejack")]) with { Failover = false },
        };

        /// <summary>The members that have a second link.</summary>
        public List<MemberName> OnSecondLink { get; } = [];

        /// <summary>The fence levels of the hosts that have any.</summary>
        public IReadOnlyList<DeviceKind> Devices { get; set; } = [DeviceKind.Chassis];

        /// <summary>Whether it gets a file's defaults. Otherwise it has the values here, which make a story quick.</summary>
        public bool HasFileDefaults { get; set; }

        /// <summary>The keys that such a file sets, by their last word. The simulated guests shut down quickly.</summary>
        public HashSet<string> Written { get; } = ["stop-grace"];

        /// <summary>Whether it begins in observe mode.</summary>
        public bool ObserveFirst { get; set; }

        /// <summary>Timers.</summary>
        public Timers Timers { get; set; } = new();

        /// <summary>Policies.</summary>
        public Policies Policies { get; set; } = new();

        internal bool IsWritten(string key) => Written.Contains(key.Split('.')[^1]);

        /// <summary>Leaves a host out, of the VMs' homes too.</summary>
        public void Remove(MemberName host)
        {
            Hosts.Remove(host);
            foreach (var (name, vm) in Vms.ToList()) Vms[name] = vm with { Hosts = vm.Hosts.Remove(host) };
        }

        /// <summary>A VM.</summary>
        public static VmConfig Vm(int priority, long memory, ImmutableArray<MemberName> hosts) =>
            new(priority, memory, true, hosts, 3, TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(30), "qemu", "[]");
    }
}
