using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>
/// A host's part in <c>actorha selftest</c>. A witness may ask too, because the requester chooses nothing but the storage: the guest's
/// code and definition are fixed, and it has no network.
/// </summary>
internal sealed class SelfTestHost(AgentContext agent, JournalCatchUp catchUp)
{
    /// <summary>Each request has a thread, which storage that hangs can hold for long.</summary>
    private const int MaxRequests = 4;

    private static readonly VmName Name = new(SelfTestRequest.Guest);

    private readonly ProxmoxTestGuest _proxmox = new(
        agent.Settings.Name, agent.Settings.Proxmox, agent.Settings.StateDir, () => agent.ReadModel.Now?.State.Config.Hosts.Keys ?? []);

    private int _requests;

    private ClusterState State => agent.ReadModel.Now?.State ?? ClusterState.Empty;

    private ITestGuest Guest => _proxmox.IsAvailable ? _proxmox : new QemuTestGuest(UsesLibvirt);

    private bool UsesLibvirt => State.Config.Vms.IsEmpty
        ? Directory.Exists("/run/libvirt")
        : State.Config.Vms.Values.Any(vm => vm.Driver == "libvirt");

    public async Task<SelfTestAnswerDto> AnswerAsync(SelfTestRequest request)
    {
        if (!agent.Who.IsHost) throw new BadCommandException("it is a witness");
        if (!IsPlain(request.Storage)) throw new BadCommandException("the storage's name may have only letters, digits and / . _ -");
        try
        {
            if (Interlocked.Increment(ref _requests) > MaxRequests) throw new BadCommandException("its storage does not answer");
            await catchUp.WaitForAsync(request.JournalPosition);
            return await BlockingWork.RunAsync(() => Answer(request with { Operator = $"{PlainText.Short(request.Operator)} (selftest)" }));
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    /// <summary>The name goes into options of QEMU and qm, where a comma or a colon would begin another option.</summary>
    private static bool IsPlain(string storage) =>
        storage is { Length: > 0 and < 200 } && storage.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-');

    private SelfTestAnswerDto Answer(SelfTestRequest request)
    {
        var configured = State.Config.Vms.GetValueOrDefault(Name);
        if (configured is not null && !Guest.Is(configured)) throw new BadCommandException($"another guest is called {Name}");
        switch (request.Action)
        {
            case SelfTestAction.Describe:
                return Describe(request.Storage);
            case SelfTestAction.Read when configured is not null:
                return new() { Records = SelfTestDisk.Read(DiskPath(request), request.From) };
            case SelfTestAction.Create when configured is null:
                Create(request);
                break;
            case SelfTestAction.Kill when configured is not null:
                Kill();
                break;
            case SelfTestAction.Fence when configured is not null && request.Level is not null:
                Order(new DrillHost(new(request.Target ?? ""), request.Operator) { Level = request.Level, Disposable = Name });
                break;
            case SelfTestAction.Fence when configured is not null:
                Order(new PowerHost(new(request.Target ?? ""), On: false, Force: false, request.Operator) { Disposable = Name });
                break;
            case SelfTestAction.Remove when configured is not null:
                Configure(text => ConfigEdits.RemoveVms(text, [Name.Value]), request);
                break;
            case SelfTestAction.Delete when configured is null:
                Guest.Delete(request.Storage);
                break;
            default:
                throw new BadCommandException($"{Name} is {(configured is null ? "not" : "still")} in the configuration");
        }
        return new();
    }

    private SelfTestAnswerDto Describe(string storage) => new()
    {
        Description = [.. DescribeMachine(), .. Guest.Describe(storage)],
        Obstacle = Guest.WhyNotOn(storage),
        IsReplicated = Guest.IsReplicatedOn(storage),
    };

    private string DiskPath(SelfTestRequest request)
    {
        if (request.KeptCopy is not { } name) return Guest.DiskPath(request.Storage);
        var copy = State.Vm(Name).Replication?.On(agent.Who.Name).Kept.FirstOrDefault(kept => kept.Name == name);
        return copy?.Volumes.Names is [var volume] ? $"/dev/zvol/{volume}" : throw new BadCommandException("it keeps no such copy");
    }

    private void Create(SelfTestRequest request)
    {
        if (State.IsObserving) throw new BadCommandException("the cluster is in observe mode");
        // The guest gives its memory to any other, and has no operating system to shut down.
        var entry = $"{Name} {{ priority = 0, preemptible = yes, stop-grace = 0s, {Guest.Create(request.Storage)} }}\n";
        Configure(text => ConfigEdits.AddVms(text, entry), request);
    }

    private void Kill()
    {
        if (agent.ReadModel.Now?.View.Vms.GetValueOrDefault(Name) is not { Condition: VmCondition.Running, Pid: > 1 } seen)
            throw new BadCommandException($"{Name} does not run there");
        LocalProgramRunner.Text("sh", "-c", $"kill -KILL {seen.Pid}");
    }

    private void Configure(Func<string, string> edit, SelfTestRequest request)
    {
        var state = State;
        var body = new ApplyConfigCommand(edit(state.ConfigText), state.ConfigNumber, request.Operator)
        {
            KeepStopped = request.Action == SelfTestAction.Create ? [Name.Value] : null,
        };
        Order(new CommandParser(agent.Who.Cluster, () => state).Convert(ApiContract.ConfigApply, body));
    }

    private void Order(Command command)
    {
        var result = agent.Commands.IssueAsync(command).GetAwaiter().GetResult();
        if (!result.Accepted) throw new BadCommandException(result.Because);
    }

    private IEnumerable<string> DescribeMachine()
    {
        yield return $"model {Firmware("sys_vendor")} {Firmware("product_name")}";
        yield return $"firmware {Firmware("bios_version")}";
        yield return System.Runtime.InteropServices.RuntimeInformation.OSDescription;
        yield return $"Linux {Environment.OSVersion.Version.ToString(3)}";
        yield return $"QEMU {LocalProgramRunner.TryText("qemu-system-x86_64", "--version")?.Split(' ', '\n').ElementAtOrDefault(3)}";

        string Firmware(string name)
        {
            var file = Path.Combine(agent.Settings.SysfsDir, "class/dmi/id", name);
            return File.Exists(file) ? File.ReadAllText(file).Trim() : "unknown";
        }
    }
}
