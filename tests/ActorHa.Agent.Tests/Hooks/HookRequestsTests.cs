using ActorHa.Agent.Hooks;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Hooks;

public sealed class HookRequestsTests
{
    [Fact]
    [Trait("Length", "Long")]
    public async Task A_request_that_hangs_without_a_majority_is_refused_with_that_reason()
    {
        var never = new TaskCompletionSource<AnswerCommand>();
        var requests = new HookRequestHandler(new AnyHypervisor(), _ => never.Task, TimeProvider.System) { IsQuorate = () => false };
        var result = await requests.AnswerAsync(new HookRequestCommand("mail", new HookCall("proxmox", "start", 1, "")));
        Assert.False(result.Accepted);
        Assert.Contains("not quorate", result.Because);
    }

    private sealed class AnyHypervisor : IFollowsOperations
    {
        public Task<HostSearch> SearchAsync(CancellationToken cancel) => throw new NotSupportedException();

        public RequestStart Identify(VmName vm, HookCall hook) => new(vm, new(OperationKind.Start, "root", ""));

        public void Know(IReadOnlyDictionary<VmName, VmPlace> places)
        {
        }
    }
}
