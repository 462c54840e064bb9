using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Lab.Benches;

/// <summary>A journal as a site has it after ten years: one configuration, and VMs that fail, start and run again.</summary>
internal sealed class YearsOfEntries(IJournalStore journal, int count)
{
    private const int Years = 10;
    private static readonly string[] Evidence = ["process 4711 of unit actorha-vm-mail.scope", "last answer of its monitor 0.3 s before"];
    private static readonly string[] Names =
        ["mail", "lists", "domains", "tickets", "voice", "blogs", "builds", "names", "files", "backup"];
    private static readonly MemberName Applejack = new("applejack");
    private static readonly MemberName Rainbowdash = new("rainbowdash");
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private ClusterState _state = ClusterState.Empty;
    private JournalHead _head = JournalHead.Empty;

    /// <summary>The cluster's part of a configuration without fence devices: nothing can be switched.</summary>
    private static string Text => $$"""
        cluster {
          name = bench
          hosts { applejack { memory = 64G, fencing = [] }, rainbowdash { memory = 64G, fencing = [] } }
          witnesses = [witness]
          vms {
            {{string.Join("\n    ", Names.Select(n => $"{n} {{ memory = 4G, definition = [{Definition(n)}] }}"))}}
          }
        }
        """;

    private static string Definition(string vm) =>
        $"\"-machine\", \"q35,accel=kvm\", \"-m\", \"3840\", \"-drive\", \"file=/dev/mapper/{vm},format=raw,if=virtio,cache=none\"";

    /// <summary>Writes it, entry by entry, as members do. It ends under maintenance: a member that reads it keeps its hands off.</summary>
    public async Task WriteAsync(Action<int> written)
    {
        var config = ClusterConfigReader.Parse(Text).Config!;
        var digest = JournalCodec.Hash(System.Text.Encoding.UTF8.GetBytes(Text));
        await AppendAsync("config apply", "bench applied configuration 1", new ConfigurationApplied(1, digest, Text, config, "bench"));
        foreach (var host in new[] { Applejack, Rainbowdash })
        {
            await AppendAsync("join", $"{host} has booted", new HostJoined(host, new(1), new($"boot of {host}"), [], ""));
            await AppendAsync("admit", $"{host} is admitted", new HostAdmitted(host, new(1)));
        }
        foreach (var (i, name) in Names.Index())
        {
            var (vm, epoch, host) = (new VmName(name), new Epoch(i + 1), OwnerOf(i));
            var (assigned, starting) = (new VmAssigned(vm, host, new(1), epoch), new VmStarting(vm, epoch, new(1), new("run")));
            await AppendAsync("take", $"{vm} → {host}", assigned, starting);
        }
        for (var i = 0; _head.Index < count - 1; i++)
        {
            await NextAsync(i % Names.Length, i / Names.Length % 4);
            if (_head.Index % 1000 == 0) written((int)_head.Index);
        }
        await AppendAsync("maintenance on", "bench begins maintenance", new MaintenanceBegan("bench", null));
    }

    private static MemberName OwnerOf(int vm) => vm % 2 == 0 ? Applejack : Rainbowdash;

    private Task NextAsync(int number, int step)
    {
        var (vm, epoch, host) = (new VmName(Names[number]), new Epoch(number + 1), OwnerOf(number));
        return step switch
        {
            0 => AppendAsync("active", $"{vm} runs on {host} ({epoch}, pid {_head.Index})", new VmActive(vm, epoch, (int)_head.Index)),
            1 => AppendAsync("steady", $"{vm} has run for 10 min: its failures are forgotten", new VmSteady(vm, epoch)),
            2 => AppendAsync("failed", $"{vm} has ended on {host}: killed by signal 9", new VmFailed(vm, epoch, "killed by signal 9")),
            _ => AppendAsync("restart", $"{vm} is started again on {host} (restart 1 of 3)", new VmStarting(vm, epoch, new(1), new("run"))),
        };
    }

    private async Task AppendAsync(string rule, string because, params Event[] events)
    {
        var index = _head.Index + 1;
        _state = _state.Evolve(events, index);
        var when = _now.AddDays(-365.25 * Years * (count - index) / count);
        var (id, after) = ($"applejack/run/{index}", JournalCodec.Hash(_state));
        var entry = new JournalEntry(1, index, id, Applejack, when, rule, because, [.. Evidence], _head.Hash, after, [.. events]);
        var bytes = JournalCodec.Encode(entry);
        var next = new JournalHead(1, index, JournalCodec.Hash(bytes));
        if (await journal.AppendAsync(_head, next, bytes, TimeSpan.FromSeconds(30), CancellationToken.None) is not AppendCommitted)
            throw new LabException($"entry {index} was not taken");
        _head = next;
    }
}
