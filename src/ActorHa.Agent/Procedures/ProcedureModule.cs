using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>Carries out those steps of <c>actorha cluster update</c> and <c>actorha selftest</c> that only a host itself can do.</summary>
internal static class ProcedureModule
{
    private static readonly TimeSpan UpdateTimeout = TimeSpan.FromSeconds(20), SelfTestTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan CatchUpLimit = UpdateTimeout / 2;

    public static void Register(AgentContext agent, ApiServer server)
    {
        var self = agent.Who.Name;
        var updater = new HostUpdater(self, agent.Settings.UpdateCommand, agent.Keys, LocalMachine.This)
        {
            Work = agent.Hypervisor,
        };
        var catchUp = new JournalCatchUp(agent.ReadModel, CatchUpLimit);
        var updates = new HostRequestForwarder<UpdateRequest, UpdateStateDto>("update", self, UpdateTimeout, AnswerUpdateAsync);
        server.MapPost<UpdateRequest, UpdateStateDto>(
            ApiContract.HostUpdate,
            request => updates.AskAsync(new(request.Host), updater.Sign(State(), request) with { JournalPosition = catchUp.Position }));

        var tests = new HostRequestForwarder<SelfTestRequest, SelfTestAnswerDto>(
            "selftest", self, SelfTestTimeout, new SelfTestHost(agent, catchUp).AnswerAsync);
        server.MapPost<SelfTestRequest, SelfTestAnswerDto>(
            ApiContract.SelfTest, request => tests.AskAsync(new(request.Host), request with { JournalPosition = catchUp.Position }));
        agent.ClusterServices.AddRange([updates, tests]);

        async Task<UpdateStateDto> AnswerUpdateAsync(UpdateRequest request)
        {
            await catchUp.WaitForAsync(request.JournalPosition);
            return await BlockingWork.RunAsync(() => updater.Answer(State(), request));
        }

        ClusterState State() => agent.ReadModel.Now?.State ?? ClusterState.Empty;
    }
}
