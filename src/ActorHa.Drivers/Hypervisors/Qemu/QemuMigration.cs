using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>
/// Live migration by QMP. The target starts paused, and the source stays paused after a complete copy. There is no return path: with one,
/// a lost acknowledgement would resume the source although the target has a complete guest.
/// </summary>
/// <param name="folderOf">A VM's runtime directory.</param>
/// <param name="watched">A VM's process.</param>
/// <param name="start">Starts a VM with further arguments.</param>
internal sealed class QemuMigration(
    Func<VmName, string> folderOf,
    Func<VmName, WatchedVm?> watched,
    Func<StartOrder, IReadOnlyList<string>, CancellationToken, Task<StartAnswer>> start) : IMigrationBackend
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Drivers that bypass the host's page cache, whatever their cache mode.</summary>
    private static readonly string[] NetworkDisks = ["rbd:", "iscsi:", "nbd", "gluster", "nfs:", "null-"];

    /// <inheritdoc/>
    public bool UsesTunnel => true;

    /// <inheritdoc/>
    public bool WaitsAtSwitchover => true;

    /// <summary>The guest's run state as QEMU names it; null if QEMU does not answer.</summary>
    internal static async Task<string?> StatusAsync(QmpConnection qmp, CancellationToken cancel) =>
        Text(await qmp.AskAsync("query-status", cancel), "status");

    /// <summary>See <see cref="IGuestOperations.IsInertAsync"/>.</summary>
    internal static async Task<bool> IsInertAsync(WatchedVm vm) =>
        !vm.IsKnownToRun && await vm.QmpReady is { } qmp
            && await StatusAsync(qmp, default) is "inmigrate" or "postmigrate" or "finish-migrate";

    /// <inheritdoc/>
    public async Task<MigrationCheck> CheckAsync(WatchedVm vm, MigrationOrder order)
    {
        var qmp = await QmpOfAsync(vm);
        if (await StatusAsync(qmp, default) != "running") return new("its guest is paused");
        if ((await qmp.ExecuteAsync("query-block-jobs")).GetArrayLength() > 0) throw new IOException("a block job is running on it");
        var arguments = JsonSerializer.Deserialize<string[]>(order.Definition) ?? [];
        if (Array.Find(arguments, IsHostDevice) is { } device) return new($"it uses a host device ({device})");
        if (ForeignDisk(vm.Process, order) is { } foreign) return new($"its definition has the disk {foreign}, which its process has not");
        if ((await qmp.ExecuteAsync("query-migrate")).TryGetProperty("blocked-reasons", out var blocked) && blocked.GetArrayLength() > 0)
            return new($"QEMU cannot migrate it: {blocked[0].GetString()}");
        if ((await qmp.ExecuteAsync("query-block")).EnumerateArray().Select(CachedDisk).OfType<string>().FirstOrDefault() is { } disk)
            return new($"its disk {disk} uses this host's page cache, which the target does not share: set cache=none");
        var machine = (await qmp.ExecuteAsync("qom-get", new { Path = "/machine", Property = "type" })).GetString()!;
        var cpu = arguments.SkipWhile(a => a.TrimStart('-') != "cpu").Skip(1).FirstOrDefault("").Split(',')[0];
        var type = machine.Replace("-machine", "", StringComparison.Ordinal);
        return new(null) { Machine = type, NeedsSameProcessor = cpu is "host" or "max" };
    }

    /// <inheritdoc/>
    public async Task<MigrationAnswer> ReceiveAsync(VmName vm, MigrationOrder order, string machine, CancellationToken cancel)
    {
        var folder = Path.Combine(folderOf(vm), "in");
        Directory.CreateDirectory(folderOf(vm));
        if (!OperatingSystem.IsWindows()) Directory.CreateDirectory(folder, (UnixFileMode)0b111_000_000);
        var socket = Path.Combine(folder, "sock");
        File.Delete(socket);
        // The last machine type counts. An alias such as q35 may mean a newer one here.
        string[] more = ["-machine", machine, "-S", "-incoming", "defer"];
        var started = await start(new StartOrder(vm, order.Epoch, order.Definition), more, cancel);
        if (!started.Started)
        {
            // Only a boot can choose another machine type. Whatever else keeps this process from starting would keep a boot from it too.
            var isTooNew = started.Detail.Contains("unsupported machine type", StringComparison.Ordinal)
                && !order.Definition.Contains(machine, StringComparison.Ordinal);
            var outcome = isTooNew ? MigrationOutcome.Impossible : MigrationOutcome.Failed;
            return new(outcome, $"its process did not start on the target: {started.Detail}");
        }

        var qmp = await QmpOfAsync(watched(vm) ?? throw new IOException("its process on the target has ended"));
        // The target takes the image locks only when its guest runs, because a source that resumes takes them back.
        await EnableAsync(qmp, "late-block-activate");
        await qmp.ExecuteAsync("migrate-incoming", new { Uri = $"unix:{socket}" });
        return new(MigrationOutcome.Done, socket);
    }

    /// <inheritdoc/>
    public async Task<MigrationAnswer> SendAsync(
        WatchedVm vm, MigrationOrder order, string socket, Action<int> progress, CancellationToken abort)
    {
        var qmp = await QmpOfAsync(vm);
        vm.NoteOwnMigration(isUnderWay: true);
        await EnableAsync(qmp, "events", "auto-converge", "pause-before-switchover");
        // QEMU's own limit is 128 MiB/s, and it throttles a busy guest in small steps.
        await qmp.ExecuteAsync("migrate-set-parameters", new { MaxBandwidth = 1L << 34, CpuThrottleIncrement = 20 });
        await qmp.ExecuteAsync("migrate", new { Uri = $"unix:{socket}" });
        using var aborting = abort.Register(() => _ = qmp.AskAsync("migrate_cancel", CancellationToken.None));
        var state = await WhileAsync(vm, qmp, progress, "setup", "active", "wait-unplug", "cancelling");
        return Text(state, "status") == "pre-switchover" ? new(MigrationOutcome.AtSwitchover) : Failure(state);
    }

    /// <inheritdoc/>
    public async Task<MigrationAnswer> FinishAsync(WatchedVm vm)
    {
        var qmp = await QmpOfAsync(vm);
        await qmp.ExecuteAsync("migrate-continue", new { State = "pre-switchover" });
        var state = await WhileAsync(vm, qmp, _ => { }, "pre-switchover", "device", "cancelling");
        return Text(state, "status") == "completed" ? MigrationAnswer.Done : Failure(state);
    }

    /// <inheritdoc/>
    public async Task<bool> IsCompleteAsync(WatchedVm vm) => await StatusAsync(await QmpOfAsync(vm), default) is "paused" or "running";

    /// <inheritdoc/>
    public async Task ResumeAsync(WatchedVm vm) => await (await QmpOfAsync(vm)).ExecuteAsync("cont");

    /// <inheritdoc/>
    public async Task AbortAsync(WatchedVm vm, bool mayResume)
    {
        var qmp = await QmpOfAsync(vm);
        await qmp.ExecuteAsync("migrate_cancel");
        await WhileAsync(vm, qmp, _ => { }, "setup", "active", "wait-unplug", "pre-switchover", "device", "cancelling");
        // The migration's thread sets the guest's state a moment after its own.
        string? status;
        while ((status = await StatusAsync(qmp, default)) == "finish-migrate") await Task.Delay(Poll / 25);
        if (mayResume && status == "postmigrate") await qmp.ExecuteAsync("cont");
        vm.NoteOwnMigration(isUnderWay: false);
        // A person's own migration must not wait at the switch-over.
        await qmp.ExecuteAsync("migrate-set-capabilities", Capabilities(false, "pause-before-switchover"));
    }

    private static async Task<QmpConnection> QmpOfAsync(WatchedVm vm) =>
        await vm.QmpReady ?? throw new IOException("its QMP monitor does not answer");

    private static Task<JsonElement> EnableAsync(QmpConnection qmp, params string[] names) =>
        qmp.ExecuteAsync("migrate-set-capabilities", Capabilities(true, names));

    private static object Capabilities(bool state, params string[] names) =>
        new { Capabilities = names.Select(name => new { Capability = name, State = state }) };

    /// <summary>
    /// The answer to <c>query-migrate</c> once its status is none of these. The guest may be paused, so each event counts.
    /// </summary>
    private static async Task<JsonElement> WhileAsync(WatchedVm vm, QmpConnection qmp, Action<int> progress, params string[] statuses)
    {
        while (true)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            void Hear(string name)
            {
                if (name == "MIGRATION") changed.TrySetResult();
            }

            vm.QmpEventReceived += Hear;
            try
            {
                var state = await qmp.ExecuteAsync("query-migrate");
                if (!statuses.Contains(Text(state, "status"))) return state;
                if (state.TryGetProperty("ram", out var ram) && ram.GetProperty("total").GetInt64() is > 0 and var total)
                    progress((int)(100 * (total - ram.GetProperty("remaining").GetInt64()) / total));
                await Task.WhenAny(changed.Task, vm.Ended).EndsWithinAsync(Poll);
            }
            finally
            {
                vm.QmpEventReceived -= Hear;
            }
        }
    }

    private static MigrationAnswer Failure(JsonElement state) =>
        new(MigrationOutcome.Failed, $"QEMU: {Text(state, "error-desc") ?? $"the migration is {Text(state, "status")}"}");

    private static bool IsHostDevice(string argument) =>
        argument.Contains("vfio-pci", StringComparison.Ordinal) || argument.Contains("usb-host", StringComparison.Ordinal);

    /// <summary>
    /// The file of a writable disk that goes through the page cache; null for any other. Flash memory is copied with the guest.
    /// </summary>
    private static string? CachedDisk(JsonElement drive)
    {
        if (!drive.TryGetProperty("inserted", out var medium) || medium.GetProperty("ro").GetBoolean()) return null;
        if (medium.GetProperty("cache").GetProperty("direct").GetBoolean()) return null;
        if ($"{Text(drive, "device")} {Text(drive, "qdev")}".Contains("flash", StringComparison.Ordinal)) return null;
        var file = Text(medium, "file") ?? "";
        return NetworkDisks.Any(kind => file.StartsWith(kind, StringComparison.Ordinal)) ? null : file;
    }

    private static string? Text(JsonElement? json, string key) =>
        json is { ValueKind: JsonValueKind.Object } found && found.TryGetProperty(key, out var value) ? value.GetString() : null;

    /// <summary>The target is built from the definition, and a process that was adopted may have been started from another.</summary>
    private static string? ForeignDisk(VmProcess process, MigrationOrder order)
    {
        var has = QemuProcess.Read(process.Pid, File.ReadAllBytes($"/proc/{process.Pid}/cmdline"), null)?.Disks ?? DiskSet.Empty;
        // A relative path, and one with a placeholder, is spelt differently in the process.
        return VmDisks.Of(process.Vm, order.Driver, order.Definition).Except(has).Names
            .FirstOrDefault(name => (name.StartsWith('/') || name.Contains(':')) && !name.Contains('{'));
    }
}
