using ActorHa.Agent.Api;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Hooks;

/// <summary>
/// Answers a hook that asks whether somebody else may start a managed VM. Such a request is never forwarded to another member.
/// </summary>
/// <param name="hypervisor">Says who wants the start; null on a witness.</param>
/// <param name="decide">Has the decision loop decide a command.</param>
/// <param name="time">The clock.</param>
public sealed class HookRequestHandler(IFollowsOperations? hypervisor, Func<Command, Task<AnswerCommand>> decide, TimeProvider time)
{
    /// <summary>The hypervisor holds the VM's lock meanwhile, and Proxmox VE's other tasks wait ten seconds for it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private static readonly CommandResult NoQuorum = new(
        false,
        "this host is not quorate, so the VM may be running elsewhere: restore the quorum (actorha status shows who is missing)");

    /// <summary>Whether this member is part of a majority.</summary>
    public Func<bool> IsQuorate { get; init; } = () => true;

    /// <summary>Accepts the request when the journal has granted the start. A temporary refusal is retried for some seconds.</summary>
    /// <exception cref="TimeoutException">The outcome is not known. The hook then refuses.</exception>
    public async Task<CommandResult> AnswerAsync(HookRequestCommand request)
    {
        // Without a majority, the journal and the hypervisor's own files may both hang for longer than the hook waits.
        var answer = Task.Run(() => DecideAsync(request));
        while (!await answer.EndsWithinAsync(MaxWait, time))
            if (!IsQuorate()) return NoQuorum;
        return await answer is { Accepted: false } && !IsQuorate() ? NoQuorum : await answer;
    }

    private async Task<CommandResult> DecideAsync(HookRequestCommand request)
    {
        if (hypervisor is null) return new(false, "this member is not a host");
        if (request.Call is not { Driver: "libvirt" or "proxmox", Purpose: "start" or "restore" or "migrate" })
            throw new BadCommandException("call: expected the driver libvirt or proxmox, and the purpose start, restore or migrate");
        if (hypervisor.IsOtherGuest(new VmName(request.Vm), request.Call))
            return new(true, $"this guest is not {request.Vm}, and ActorHa does not manage it");
        var command = hypervisor.Identify(new VmName(request.Vm), request.Call);
        for (var began = time.GetTimestamp(); ; await Task.Delay(Pause, time))
        {
            var answer = await decide(command);
            if (!answer.IsTemporary || time.GetElapsedTime(began) > MaxWait) return CommandGateway.ResultOf(answer);
        }
    }
}
