using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>
/// Executes the steps of live migrations on this host, with what all hypervisors share: the tunnel and the processor check.
/// </summary>
/// <param name="options">This host's addresses.</param>
/// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
/// <param name="processes">Finds and kills VM processes.</param>
internal sealed class LiveMigrations(MigrationOptions options, string runtimeDirectory, IVmProcessMonitor processes) : IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(2), LastBytesWithin = TimeSpan.FromSeconds(1);

    /// <summary>A hypervisor answers these questions within milliseconds, unless it hangs.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(VmName Vm, long Id), MigrationSession> _sessions = [];
    private readonly ConcurrentDictionary<VmName, int> _progress = new();

    /// <summary>See <see cref="Ports.IMigratesVms.Progress"/>.</summary>
    internal IReadOnlyDictionary<VmName, int> Progress => _progress;

    /// <summary>Prepares the storage for the source's check or the target's start. Returns the refusal, or null.</summary>
    internal Func<VmName, MigrationOrder, CancellationToken, Task<MigrationAnswer?>> PrepareAsync { get; init; } =
        (_, _, _) => Task.FromResult<MigrationAnswer?>(null);

    /// <summary>Begins one step, and returns at once. It must be called in the order of the steps; they may then overlap.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="order">The step.</param>
    /// <param name="backend">The VM's hypervisor; null if this version does not know it.</param>
    /// <param name="queue">The VM's starts and stops. Receiving counts as a start.</param>
    internal Task<MigrationAnswer> RunAsync(VmName vm, MigrationOrder order, IMigrationBackend? backend, VmOperationQueue queue)
    {
        var session = SessionOf(vm, order);
        if (order.Step == MigrationStep.Finish) session.IsFinishing = true;
        var step = Task.Run(() => StepAsync(vm, order, session, backend, queue));
        if (order.Step == MigrationStep.Send) session.Sending = step;
        return step;
    }

    private async Task<MigrationAnswer> StepAsync(
        VmName vm, MigrationOrder order, MigrationSession session, IMigrationBackend? backend, VmOperationQueue queue)
    {
        try
        {
            if (order.Step == MigrationStep.Close) return await CloseAsync(vm, session, backend);
            if (backend is null) return Impossible($"driver \"{order.Driver}\" cannot migrate");
            return order.Step switch
            {
                MigrationStep.Check => await CheckAsync(vm, order, session, backend).WaitAsync(Timeout),
                MigrationStep.Receive => await queue.StartAsync(
                    cancel => ReceiveAsync(vm, order, session, backend, cancel), () => Failed("it is being stopped"), session.Aborted),
                MigrationStep.Send => await SendAsync(vm, order, session, backend),
                MigrationStep.Finish => await FinishAsync(vm, session, backend),
                MigrationStep.Await => await AwaitAsync(vm, order.Timeout, backend),
                MigrationStep.Resume => await ResumeAsync(vm, backend),
                _ => await CancelAsync(vm, session, backend),
            };
        }
        catch (Exception e) when (e is IOException or SocketException or TimeoutException or OperationCanceledException or JsonException
            or FormatException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            return Failed(e is TimeoutException ? "its hypervisor does not answer" : e.Message);
        }
    }

    private static MigrationAnswer Failed(string why) => new(MigrationOutcome.Failed, why);

    private static MigrationAnswer Impossible(string why) => new(MigrationOutcome.Impossible, why);

    private MigrationSession SessionOf(VmName vm, MigrationOrder order)
    {
        lock (_sessions)
        {
            if (!_sessions.TryGetValue((vm, order.Id), out var session)) _sessions[(vm, order.Id)] = session = new MigrationSession();
            if (order.Step == MigrationStep.Close) _sessions.Remove((vm, order.Id));
            return session;
        }
    }

    private async Task<WatchedVm> ProcessOfAsync(VmName vm) =>
        processes.Watched(vm) ?? await processes.FindAsync(vm, CancellationToken.None) ?? throw new IOException("its process has ended");

    private async Task<MigrationAnswer> CheckAsync(VmName vm, MigrationOrder order, MigrationSession session, IMigrationBackend backend)
    {
        var process = await ProcessOfAsync(vm);
        if (process.Process.Driver != order.Driver) return Impossible("it is running under another driver than its definition names");
        if (await PrepareAsync(vm, order, session.Aborted) is { } storage) return storage;
        var check = await backend.CheckAsync(process, order);
        if (check.Obstacle is { } why) return Impossible(why);
        var fingerprint = backend.UsesTunnel ? session.OpenTunnel().Fingerprint : "";
        var offer = new Offer(fingerprint, "", check.Machine);
        if (check.NeedsSameProcessor && HostProcessor.Of(options.CpuInfo()) is var own)
            offer = offer with { Processor = own.Model, Cpu = own };
        return new(MigrationOutcome.Done, JsonSerializer.Serialize(offer));
    }

    private async Task<MigrationAnswer> ReceiveAsync(
        VmName vm, MigrationOrder order, MigrationSession session, IMigrationBackend backend, CancellationToken cancel)
    {
        var offer = JsonSerializer.Deserialize<Offer>(order.Offer) ?? throw new FormatException("the source has made no offer");
        if (WhyOtherProcessor(offer) is { } why) return Impossible($"its guest uses the host's processor, and the target {why}");
        if (await processes.FindAsync(vm, cancel) is { } there) return Failed($"the target already has its process {there.Process.Pid}");
        if (await PrepareAsync(vm, order, cancel) is { } storage) return storage;
        var answer = await backend.ReceiveAsync(vm, order, offer.Machine, cancel);
        if (answer.HasFailed || !backend.UsesTunnel) return answer;
        var tunnel = session.OpenTunnel();
        tunnel.ServeAgent = (connection, closing) => DirectResumeProtocol.ServeAsync(
            connection, async () => !(await AwaitAsync(vm, LastBytesWithin, backend)).HasFailed, () => ResumeAsync(vm, backend), closing);
        var port = tunnel.Receive(options.Address, offer.Fingerprint, answer.Text);
        var isAny = options.Address.Equals(IPAddress.Any) || options.Address.Equals(IPAddress.IPv6Any);
        var endpoint = new Endpoint(isAny ? "" : $"{options.Address}", port, tunnel.Fingerprint, backend.WaitsAtSwitchover);
        return new(MigrationOutcome.Done, JsonSerializer.Serialize(endpoint));
    }

    private string? WhyOtherProcessor(Offer offer) => offer.Cpu?.WhyNotOn(HostProcessor.Of(options.CpuInfo()));

    private async Task<MigrationAnswer> SendAsync(VmName vm, MigrationOrder order, MigrationSession session, IMigrationBackend backend)
    {
        var process = await ProcessOfAsync(vm);
        var socket = backend.UsesTunnel ? Connect(vm, order, session) : "";
        _progress[vm] = 0;
        try
        {
            var answer = await backend.SendAsync(process, order, socket, percent => _progress[vm] = percent, session.Aborted);
            // With these ports blocked, an offline move still works. A hypervisor's own refusal keeps its reason, because it does not wait
            // for the connection.
            return answer.Outcome == MigrationOutcome.Failed && session.Tunnel?.Failure is { } unreachable
                ? Impossible(unreachable)
                : answer;
        }
        finally
        {
            _progress.TryRemove(vm, out _);
        }
    }

    private string Connect(VmName vm, MigrationOrder order, MigrationSession session)
    {
        var tunnel = session.Tunnel ?? throw new IOException("the agent was restarted");
        var endpoint =
            JsonSerializer.Deserialize<Endpoint>(order.Endpoint) ?? throw new FormatException("the target has named no endpoint");
        var address = endpoint.Address.Length > 0 ? IPAddress.Parse(endpoint.Address) : options.AddressOf(order.Peer);
        var folder = Path.Combine(runtimeDirectory, vm.Value);
        Directory.CreateDirectory(folder);
        if (!OperatingSystem.IsWindows()) Directory.CreateDirectory(folder = Path.Combine(folder, "out"), (UnixFileMode)0b111_000_000);
        var socket = Path.Combine(folder, "sock");
        var target = new IPEndPoint(address ?? throw new IOException($"{order.Peer} has no known address"), endpoint.Port);
        tunnel.Send(socket, target, endpoint.Fingerprint);
        if (endpoint.ResumesDirectly) session.Agent = tunnel.ConnectToAgentAsync(target, endpoint.Fingerprint);
        return socket;
    }

    private async Task<MigrationAnswer> FinishAsync(VmName vm, MigrationSession session, IMigrationBackend backend)
    {
        var process = await ProcessOfAsync(vm);
        var answer = await backend.FinishAsync(process);
        if (answer.HasFailed || session.Agent is not { } connection) return answer;
        return answer with { HasLeft = await DirectResumeProtocol.AskAsync(connection, () => session.GiveUp(process.Kill)) };
    }

    private async Task<MigrationAnswer> AwaitAsync(VmName vm, TimeSpan limit, IMigrationBackend backend)
    {
        var process = await ProcessOfAsync(vm);
        for (var began = Stopwatch.GetTimestamp(); !process.Ended.IsCompleted; await Task.Delay(Poll))
        {
            if (await backend.IsCompleteAsync(process).WaitAsync(Timeout))
                return MigrationAnswer.Done with { Pid = process.Process.Pid, Epoch = process.Process.Epoch };
            if (Stopwatch.GetElapsedTime(began) > limit) return Failed("the target has not received all of it");
        }
        return Failed("its process on the target has ended");
    }

    private async Task<MigrationAnswer> ResumeAsync(VmName vm, IMigrationBackend backend)
    {
        var process = await ProcessOfAsync(vm);
        try
        {
            await backend.ResumeAsync(process).WaitAsync(Timeout);
            return MigrationAnswer.Done;
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            // The guest would stay paused for ever. After the kill, the cluster notices the exit and restarts the VM.
            process.Kill();
            throw;
        }
    }

    private async Task<MigrationAnswer> CancelAsync(VmName vm, MigrationSession session, IMigrationBackend backend)
    {
        session.Abort();
        // The copy may hang in a connection to a dead host. libvirt's call, too, ends only when that is broken.
        if (!await session.Sending.EndsWithinAsync(TimeSpan.FromSeconds(2))) session.CloseTunnel();
        await session.Sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!session.HasLeft && processes.Watched(vm) is { } process) await backend.AbortAsync(process, mayResume: true).WaitAsync(Timeout);
        return MigrationAnswer.Done;
    }

    private async Task<MigrationAnswer> CloseAsync(VmName vm, MigrationSession session, IMigrationBackend? backend)
    {
        // Without an entry, a hypervisor that commits by itself is left to go on.
        if (backend is not { UsesTunnel: true }) return MigrationAnswer.Done;
        var isCopying = session.Sending is Task<MigrationAnswer> sending
            && (!sending.IsCompleted || sending is { IsCompletedSuccessfully: true, Result.Outcome: MigrationOutcome.AtSwitchover });
        session.Abort();
        // libvirt may still be confirming a migration that has succeeded.
        await session.Sending.EndsWithinAsync(TimeSpan.FromSeconds(2));
        session.CloseTunnel();
        if (isCopying && !session.IsFinishing && processes.Watched(vm) is { } process)
            await backend.AbortAsync(process, mayResume: false).WaitAsync(Timeout);
        return MigrationAnswer.Done;
    }

    /// <summary>Breaks all tunnels.</summary>
    public void Dispose()
    {
        lock (_sessions)
            foreach (var session in _sessions.Values) session.CloseTunnel();
    }

    /// <param name="Fingerprint">The fingerprint of the source's tunnel certificate; empty without a tunnel.</param>
    /// <param name="Processor">The model of <paramref name="Cpu"/>, or empty. A target of 0.8.0 skips its check if it is empty.</param>
    /// <param name="Machine">See <see cref="MigrationCheck.Machine"/>.</param>
    /// <param name="Cpu">The source's processor, if the guest uses that; otherwise null.</param>
    private sealed record Offer(string Fingerprint, string Processor, string Machine, HostProcessor? Cpu = null);

    /// <param name="Address">Where the target listens; empty = at all its addresses.</param>
    /// <param name="Port">The target's TCP port.</param>
    /// <param name="Fingerprint">The fingerprint of the target's tunnel certificate.</param>
    /// <param name="ResumesDirectly">Whether the target supports <see cref="DirectResumeProtocol"/>.</param>
    private sealed record Endpoint(string Address, int Port, string Fingerprint, bool ResumesDirectly);
}
