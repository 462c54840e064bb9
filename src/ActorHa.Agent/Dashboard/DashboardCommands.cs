using System.Text.Json;
using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Guests;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Dashboard;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Dashboard;

/// <summary>Turns the dashboard's buttons into the requests of the command line, so that the same rules decide both.</summary>
internal sealed class DashboardCommands(AgentContext agent, CommandForwarder forwarder, GuestAdder guests)
{
    private readonly CommandParser _parser = new(agent.Who.Cluster);

    /// <summary>Decides the command on the published state, and records nothing.</summary>
    public CommandResult Preview(DashboardAction action, string user)
    {
        if (agent.ReadModel.Now is not { State: var state, View: var view }) return CommandPreview.JournalNotRead;
        if (action.Kind == DashboardActionKind.Protect)
            return HostInventory.Unmanaged(state, new(action.Host)).FirstOrDefault(guest => guest.Id == action.Vm) is { } found
                ? new(true, $"{user} adds {found} of {action.Host} to the configuration, if it passes the checks of actorha vm add")
                : new(false, $"{action.Host} has no unmanaged guest {action.Vm}");
        if (Refusal(action) is { } refusal) return refusal;
        var (path, body) = RequestOf(action, user);
        return CommandPreview.WithConsequences(state, view, _parser.Convert(path, body));
    }

    public async Task<CommandResult> GiveAsync(DashboardAction action, string user)
    {
        if (action.Kind == DashboardActionKind.Protect)
            return await guests.AskAsync(new(action.Host), new(action.Vm, user)) is { } why ? new(false, why) : new(true, "");
        var (path, body) = RequestOf(action, user);
        return Refusal(action)
            ?? await forwarder.IssueAsync(path, JsonSerializer.Serialize(body, ApiContract.Json), _parser.Convert(path, body));
    }

    /// <summary>Refuses a start with which the operator would vouch for data that the cluster cannot check.</summary>
    private CommandResult? Refusal(DashboardAction action) =>
        action.Kind == DashboardActionKind.Start
            && agent.ReadModel.Now?.State.Vm(new(action.Vm)) is { Outside: not null } or { Unsettled: not null }
            ? new(false, $"this start could lose data: read the alarm's runbook, and run actorha vm start {action.Vm} in a terminal")
            : null;

    private static (string Path, object Body) RequestOf(DashboardAction a, string user) => a.Kind switch
    {
        DashboardActionKind.Move => (ApiContract.Vm, new VmCommand(a.Vm, VmAction.Move, a.Host, user)),
        DashboardActionKind.Start => (ApiContract.Vm, new VmCommand(a.Vm, VmAction.Start, null, user)),
        DashboardActionKind.Stop => (ApiContract.Vm, new VmCommand(a.Vm, VmAction.Stop, null, user)),
        DashboardActionKind.StandbyOn => (ApiContract.Standby, new StandbyCommand(a.Host, true, user)),
        DashboardActionKind.StandbyOff => (ApiContract.Standby, new StandbyCommand(a.Host, false, user)),
        DashboardActionKind.MaintenanceOn => (ApiContract.Maintenance, new MaintenanceCommand(true, null, user)),
        DashboardActionKind.MaintenanceOff => (ApiContract.Maintenance, new MaintenanceCommand(false, null, user)),
        DashboardActionKind.PowerOn => (ApiContract.Power, new PowerCommand(a.Host, PowerAction.On, user)),
        _ => throw new ArgumentOutOfRangeException(nameof(a)),
    };
}
