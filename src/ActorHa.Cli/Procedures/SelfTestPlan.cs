using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>A host whose power the self-test cuts.</summary>
/// <param name="Host">The host.</param>
/// <param name="HasDevice">The host has a fence device, and not only a watchdog.</param>
/// <param name="Moves">The guests that leave it live, and return afterwards.</param>
internal sealed record SelfTestTarget(string Host, bool HasDevice, IReadOnlyList<PlannedMoveDto> Moves)
{
    /// <summary>The names of its fence levels. Each is drilled by itself.</summary>
    public IReadOnlyList<string> Levels { get; init; } = [];
}

/// <summary>The self-test as the operator confirms it. The plan is saved until the clean-up is complete.</summary>
internal sealed record SelfTestPlan(string Storage, IReadOnlyList<SelfTestTarget> Targets, bool PullsCord)
{
    private static readonly TimeSpan FirstCheckTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The targets whose watchdog does not count yet, and is drilled first.</summary>
    public IReadOnlyList<string> Undrilled { get; init; } = [];

    /// <summary>The targets whose fence device counts only after a drill, which comes before all else.</summary>
    public IReadOnlyList<string> UndrilledDevices { get; init; } = [];

    /// <summary>The storage is local ZFS, so a cut loses the writes since the last run of the guest's job.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>Plans the test without changing anything.</summary>
    /// <exception cref="ProcedureException">The test would be unsafe, or the site is not healthy.</exception>
    public static async Task<SelfTestPlan> MakeAsync(ClusterOperator cluster, string storage, string? only, bool moves, bool pullsCord)
    {
        var status = await cluster.StatusAsync();
        if (WhyUnchecked(status) is not null) status = await cluster.WaitAsync(FirstCheckTimeout, WhyUnchecked);
        if (Vm(status, TestGuest.Name) is not null)
            throw new ProcedureException($"{TestGuest.Name} exists already: if no test is running, add --clean-up");
        var hosts = Hosts(status).FindAll(host => host != status.Member && host == (only ?? host));
        var undrilled = hosts.FindAll(host => Member(status, host).Protection?.Watchdog?.WhyNot is not null);
        var undrilledDevices = hosts.FindAll(host => NeedsFirstDrill(Member(status, host)));
        status = await cluster.WaitUntilReadyAsync(TimeSpan.Zero, [.. undrilled, .. undrilledDevices]);
        var site = await cluster.GetAsync<SiteDto>(ApiContract.Site);
        if (only is not null && !Hosts(status).Contains(only)) throw new ProcedureException($"there is no host {only}");
        List<SelfTestTarget> targets = [];
        foreach (var host in hosts)
        {
            var live = moves ? (await cluster.PlanAsync(host)).Where(vm => vm is { Target: not null, Restarts: false }).ToList() : [];
            if (SelfTestGuards.WhyNotCut(status, site, host, live.Select(vm => vm.Vm)) is { } why) throw new ProcedureException(why);
            var hasDevice = Member(status, host).Protection?.Watchdog is not { IsOnlyFence: true };
            if (!hasDevice && !pullsCord) throw new ProcedureException($"{host} has no device that could cut its power: add --pull-cord");
            var levels = Member(status, host).Protection?.Levels ?? [];
            targets.Add(new(host, hasDevice, live) { Levels = [.. levels.Select(level => level.Name)] });
        }
        if (targets.Count == 0) throw new ProcedureException("the test cannot cut this machine's power: type it on another member");
        return new(storage, targets, pullsCord) { Undrilled = undrilled, UndrilledDevices = undrilledDevices };
    }

    /// <summary>The targets that have any drill before the guest is created.</summary>
    public IReadOnlyList<string> ToDrill() => [.. Undrilled, .. UndrilledDevices];

    /// <summary>The same plan with what the hosts say of its storage.</summary>
    /// <exception cref="ProcedureException">The storage cannot be tested.</exception>
    public SelfTestPlan For(IReadOnlyDictionary<string, SelfTestAnswerDto> answers)
    {
        var isReplicated = answers.Values.Any(answer => answer.IsReplicated);
        foreach (var (host, answer) in answers)
        {
            if (answer.Obstacle is { } obstacle) throw new ProcedureException($"{host} cannot test this storage: {obstacle}");
            if (isReplicated && !answer.IsReplicated) throw new ProcedureException($"{host} cannot test ZFS replication: upgrade it first");
        }
        return this with { IsReplicated = isReplicated };
    }

    /// <summary>
    /// Just after a join, nobody knows yet whether a slow device lacks only its drill. A witness learns that from the journal, because it
    /// checks no device by default.
    /// </summary>
    private static string? WhyUnchecked(StatusDto status)
    {
        var host = status.Members.FirstOrDefault(member => member.Verdict == "alive" && IsUnchecked(member.Protection));
        return host is null ? null : $"the fence device of {host.Name} has passed no check yet: {host.Protection!.Detail}";

        static bool IsUnchecked(ProtectionDto? protection) =>
            protection is { Ready: false, ProvenAgeMs: null, Levels: [{ AwaitsDrill: false }, ..], Watchdog: not { IsOnlyFence: true } };
    }

    public IEnumerable<string> Describe()
    {
        foreach (var host in UndrilledDevices)
            yield return $"First the fence device of {host} is drilled: it CUTS that host's power, while no guest is there.";
        foreach (var host in Undrilled)
            yield return $"First the watchdog of {host} is drilled: it RESETS that host, while no guest is there.";
        var job = IsReplicated ? " with a replication job" : "";
        yield return $"The test creates the guest {TestGuest.Name} on {Storage}{job}, moves it, and kills it. Then:";
        foreach (var target in Targets)
        {
            var (host, _, moves) = target;
            if (moves.Count > 0) yield return $"  {string.Join(", ", moves.Select(vm => vm.Vm))}: moved live from {host}, and back later.";
            foreach (var level in target.Levels)
                yield return $"  The power of {host} is CUT under the test guest by {level}, and switched on again.";
            if (PullsCord) yield return $"  You pull the power cords of {host}.";
        }
        yield return "While a host is off, the site has one member less to survive another failure.";
    }
}
