using System.Text.Json;
using ActorHa.Agent.Api;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Applies a configuration with each definition that a person has edited in this host's libvirt, and records the changes that were undone.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="now">The state and the view; null until the journal was read.</param>
/// <param name="decide">Has the decision loop decide a command.</param>
/// <param name="time">The clock.</param>
public sealed class LibvirtEditFollower(
    MemberName self, Func<(ClusterState State, View View)?> now, Func<Command, Task<CommandResult>> decide, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>A refused edit is retried after this time, because the cause may be temporary, such as a fence in progress.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(30);

    private readonly Dictionary<VmName, UndoneChange> _recorded = [];
    private volatile Dictionary<VmName, Attempt> _attempts = [];

    /// <summary>The edits that were refused.</summary>
    public IEnumerable<AlarmDto> Alarms => _attempts.Where(vm => vm.Value.Refusal is not null).Select(vm => AlarmKind.HypervisorSays.Raise(
        $"the hypervisor reports a problem with {vm.Key}: it was edited in libvirt on {self}, and the cluster does not follow that: "
        + $"{PlainText.Short(vm.Value.Refusal!)}. Correct it with virsh edit",
        vm.Key.Value));

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, time, LookAsync, cancel);

    /// <summary>Applies the edits that are due.</summary>
    public async Task LookAsync()
    {
        var attempts = new Dictionary<VmName, Attempt>();
        foreach (var (vm, told) in now()?.View.Described.ToList() ?? [])
        {
            if (told.Undone is { } undone) await RecordAsync(vm, undone);
            // The state is read again for each VM, because the previous edit may have changed the configuration.
            if (told.Edit is not { } edit || now() is not ({ IsObserving: false } s, var view)) continue;
            if (s.Config.Vms.GetValueOrDefault(vm)?.Definition != edit.BasedOn) continue;
            var last = _attempts.GetValueOrDefault(vm) is { } known && known.Edit == edit ? known : null;
            var isDue = view.Quorate && (last is null || time.GetElapsedTime(last.At) > Again);
            if (isDue) last = new(edit, await ApplyAsync(s, vm, edit), time.GetTimestamp());
            if (last is not null) attempts[vm] = last;
        }
        _attempts = attempts;
    }

    private async Task RecordAsync(VmName vm, UndoneChange undone)
    {
        if (_recorded.GetValueOrDefault(vm) == undone || now() is not { View.Quorate: true }) return;
        _recorded[vm] = undone;
        await decide(new RecordUndoneChange(vm, undone.Text, self.Value));
    }

    /// <summary>Returns why it was refused; null = it was not.</summary>
    private async Task<string?> ApplyAsync(ClusterState s, VmName vm, VmEdit edit)
    {
        try
        {
            var text = TextWith(s, vm, edit);
            if (ConfigEdits.WhyInvalid(text, s.ConfigText) is { } why) return why;
            var request = new ApplyConfigCommand(text, s.ConfigNumber, $"libvirt on {self}");
            var result = await decide(new CommandParser(s.Config.Name, () => s).Convert(ApiContract.ConfigApply, request));
            return result.Accepted ? null : result.Because;
        }
        catch (Exception e) when (e is BadCommandException or TimeoutException or FormatException or Hocon.HoconException)
        {
            return e.Message;
        }
    }

    /// <summary>A <c>memory</c> that the file states changes by as much as the domain's has.</summary>
    private static string TextWith(ClusterState s, VmName vm, VmEdit edit)
    {
        const string quotes = "\"\"\"";
        var isPlain = !edit.Definition.Contains(quotes, StringComparison.Ordinal);
        var value = isPlain ? $"{quotes}\n{edit.Definition}\n{quotes}" : JsonSerializer.Serialize(edit.Definition);
        var text = ConfigEdits.SetVmKey(s.ConfigText, vm.Value, "definition", value);
        var (before, growth) = (s.Config.Vms[vm].MemoryMb, MemoryOf(edit.Definition) - MemoryOf(edit.BasedOn));
        if (growth == 0 || ClusterConfigReader.Parse(text).Config?.Vms.GetValueOrDefault(vm)?.MemoryMb != before) return text;
        return ConfigEdits.SetVmKey(text, vm.Value, "memory", before + growth > 0 ? $"{before + growth}M" : null);
    }

    private static long MemoryOf(string definition) => LibvirtDomain.Read(definition, out _)?.MemoryMb ?? 0;

    private sealed record Attempt(VmEdit Edit, string? Refusal, long At);
}
