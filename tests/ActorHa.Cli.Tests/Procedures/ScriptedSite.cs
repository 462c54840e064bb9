using System.Text.Json;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests.Procedures;

/// <summary>
/// An API whose commands take effect at once. mail runs on applejack and blogs on rainbowdash. It answers as applejack. The real
/// behaviour is that of RollingUpdateTests and SelfTestTests among the site tests.
/// </summary>
internal sealed class ScriptedSite : IAsyncDisposable
{
    private readonly FakeAgent _agent;
    private readonly string _root = Directory.CreateTempSubdirectory("actorha-procedure-").FullName;

    private ScriptedSite(FakeAgent agent)
    {
        _agent = agent;
        Get(ApiContract.Status, _ =>
        {
            var status = Status;
            AfterStatus();
            return status;
        });
        Get(ApiContract.Forecast, _ => new ForecastDto(false, 0, []));
        Get(ApiContract.Site, _ => new SiteDto(true, "", [.. Members.Keys.Select(Report)], []));
        Get(ApiContract.StandbyPlan, query => new StandbyPlanDto([.. Vms.Values.Where(vm => vm.Host == query["host"]).Select(Plan)]));
        Get(ApiContract.History, _ => Samples.History with { Entries = [] });
        Post<VmCommand>(ApiContract.Vm, Move);
        Post<StandbyCommand>(ApiContract.Standby, Standby);
        Post<FenceDrillCommand>(ApiContract.WatchdogDrill, drill => Did($"refuse drill {drill.Host}") with { Accepted = false });
        Post<UpdateRequest>(ApiContract.HostUpdate, Update);
        Post<SelfTestRequest>(ApiContract.SelfTest, request =>
        {
            if (request.Action != SelfTestAction.Describe) Did($"{request.Action}");
            return Storage(request.Host);
        });
    }

    public Dictionary<string, MemberDto> Members { get; } = Samples.Well.Members.ToDictionary(member => member.Name);

    public Dictionary<string, VmDto> Vms { get; } = Samples.Well.Vms.ToDictionary(vm => vm.Name, vm => vm with { Failover = true });

    /// <summary>What a host says of the self-test's storage.</summary>
    public Func<string, SelfTestAnswerDto> Storage { get; set; } = _ => new();

    /// <summary>VMs for which the plan differs from a live move to the other host.</summary>
    public List<PlannedMoveDto> Plans { get; } = [];

    /// <summary>Everything that has changed the site.</summary>
    public List<string> Acts { get; } = [];

    /// <summary>Is called after each act, before it is answered.</summary>
    public Action<string> AfterAct { get; set; } = _ => { };

    public Action AfterStatus { get; set; } = () => { };

    /// <summary>The notifications that the commands have asked for, as JSON.</summary>
    public IEnumerable<string> Notices =>
        _agent.Heard.Where(heard => heard.Request == $"POST {ApiContract.NotifyProcedure}").Select(heard => heard.Body);

    public bool CommandFails { get; set; }

    public bool RefusesLiveMoves { get; set; }

    /// <summary>Changes what a host answers to a step of an update.</summary>
    public Func<string, UpdateStateDto, UpdateStateDto> UpdateState { get; set; } = (_, state) => state;

    /// <summary>Runs a command on a terminal, at which a person types this answer.</summary>
    public Task<(int Code, string Out, string Error)> TypeAsync(string command, string answer) =>
        new Run { Colour = true, Person = true, Typed = answer }.Of([.. command.Split(' '), "--socket", _agent.Socket]);

    public bool DevicesIdentifyHosts { get; set; } = true;

    public List<AlarmDto> Alarms { get; } = [.. Samples.Well.Alarms];

    private StatusDto Status => Samples.Well with { Members = [.. Members.Values], Vms = [.. Vms.Values], Alarms = [.. Alarms] };

    public static async Task<ScriptedSite> StartAsync() => new(await FakeAgent.StartAsync());

    public Task<(int Code, string Out, string Error)> RunAsync(
        string command, bool isTerminal = false, CancellationToken cancel = default) =>
        new Run { Host = new LocalMachine(_root, (_, _) => "no programs"), Colour = isTerminal }
            .Of([.. command.Split(' '), "--socket", _agent.Socket], cancel);

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    private PlannedMoveDto Plan(VmDto vm) =>
        Plans.Find(plan => plan.Vm == vm.Name) ?? new(vm.Name, vm.Host == "applejack" ? "rainbowdash" : "applejack", false, "");

    private MemberWordDto Report(string member)
    {
        var checks = Members.Keys.Select(host => new FenceCheckDto(host, true, "", 0, 0) { IdentifiesHost = DevicesIdentifyHosts });
        return new(member, "0.6.0", "", new("0.6.0", 0, [], [.. checks], null, null, []));
    }

    private CommandResult Move(VmCommand move)
    {
        if (RefusesLiveMoves && move.Live == true) return new(true, "it will fail", Status.Index);
        if (Plan(Vms[move.Vm]).Restarts && move.Live == true) return new(false, "not live") { NeedsRestart = true };
        Vms[move.Vm] = Vms[move.Vm] with { Host = move.Target };
        return Did($"{(RefusesLiveMoves ? "restart" : "move")} {move.Vm} {move.Target}");
    }

    private CommandResult Standby(StandbyCommand standby)
    {
        Members[standby.Host] = Members[standby.Host] with { Standby = standby.On ? standby.Operator : null };
        if (!standby.Live) Plans.RemoveAll(plan => plan.NeedsRestart);
        foreach (var vm in Vms.Values.Where(vm => standby.On && vm.Host == standby.Host).ToList())
            Vms[vm.Name] = vm with { Host = Plan(vm).Target ?? vm.Host };
        return Did($"standby {(standby.On ? "on" : "off")} {standby.Host}");
    }

    private UpdateStateDto Update(UpdateRequest request)
    {
        var (host, guests) = (Members[request.Host], Vms.Values.Count(vm => vm.Host == request.Host));
        if (request.Action == UpdateAction.Reboot) Members[host.Name] = host with { Incarnation = host.Incarnation + 1 };
        if (request.Action != UpdateAction.Show) Did($"{request.Action} {host.Name} with {guests} guests");
        return UpdateState(host.Name, new(["/usr/local/sbin/upgrade"], IsRunning: false, HasSucceeded: !CommandFails));
    }

    private CommandResult Did(string act)
    {
        Acts.Add(act);
        AfterAct(act);
        return new(true, act);
    }

    private void Get(string path, Func<IQueryCollection, object> answer) => _agent.Answers[$"GET {path}"] =
        (HttpContext context) => context.Response.WriteAsJsonAsync(answer(context.Request.Query), ApiContract.Json);

    private void Post<T>(string path, Func<T, object> answer) => _agent.Answers[$"POST {path}"] = (HttpContext context) =>
    {
        var body = JsonSerializer.Deserialize<T>(_agent.Heard.Last(heard => heard.Request == $"POST {path}").Body, ApiContract.Json)!;
        return context.Response.WriteAsJsonAsync(answer(body), ApiContract.Json);
    };
}
