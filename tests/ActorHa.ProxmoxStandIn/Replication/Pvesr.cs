using System.Globalization;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary><c>pvesr</c>, and the scheduler that runs the jobs (pve-manager: <c>CLI::pvesr</c>, <c>API2::Replication</c>).</summary>
internal sealed class Pvesr(StandInNode node)
{
    private readonly Jobs _jobs = new(node);
    private readonly JobStates _states = new(node);

    internal int Run(string[] words)
    {
        switch (words)
        {
            case ["run"]: RunDue(); break;
            case ["run", "--id", var id]: RunOne(id); break;
            case ["create-local-job", var id, var target, "--schedule", var schedule]: _jobs.Create(id, target, schedule); break;
            case ["enable" or "disable", var id]: _jobs.SetDisabled(id, words[0] == "disable"); break;
            case ["status"]: _jobs.Local().ForEach(job => Console.WriteLine($"{job.Id} local/{job.Target}")); break;
            case ["schedule-now", var id]: MakeDue(_jobs.Find(id)); break;
            case ["set-state", var vm, var states]: _states.Import(vm, states); break;
            case ["prepare-local-job", var id, .. var volumes, "--last_sync", var time]:
                new Receiving(node).Prepare(id, volumes, Number(time));
                break;
            case ["finalize-local-job", var id, .. var volumes, "--last_sync", var time]:
                new Receiving(node).Finish(id, volumes, Number(time));
                break;
            default: throw Unknown(node, "pvesr", words);
        }
        return 0;
    }

    /// <summary>pvescheduler, for as long as the node runs.</summary>
    internal void Schedule()
    {
        while (true)
        {
            Thread.Sleep(node.SchedulerMs);
            Logged(RunDue);
        }
    }

    internal static PveException Unknown(StandInNode node, string program, string[] words)
    {
        node.Refuse($"{program} {string.Join(' ', words)}");
        return new PveException($"the stand-in does not know {program} {string.Join(' ', words)}");
    }

    private void RunOne(string id)
    {
        using var held = LockNode();
        var job = _jobs.Find(id);
        if (job.IsDisabled) throw new PveException($"job '{id}' is disabled");
        if (!node.GuestsOf(node.Name).Contains(job.Vm)) throw new PveException($"guest '{job.Vm}' is not on local node");
        if (job.Target == node.Name) throw new PveException("unable to sync to local node");
        Send(job);
    }

    private void MakeDue(Job job)
    {
        using var held = Sending.Lock(node, job.Vm, seconds: 10);
        _states.Write(job, _states.Of(job) with { LastTry = 0 });
    }

    private void RunDue()
    {
        using var held = LockNode();
        if (!new Ring(node).IsQuorate) throw new PveException("no quorum!");
        _states.ForgetVmsOfOtherNodes();
        foreach (var job in _jobs.Local().Where(IsDue)) Logged(() => Send(job));
    }

    private void Send(Job job)
    {
        using var held = Sending.Lock(node, job.Vm, seconds: 2);
        new Sending(node, job).Run();
    }

    /// <summary>Of the schedules only <c>*/MINUTES</c> is played. A job with another one is due only if it has never run.</summary>
    private bool IsDue(Job job)
    {
        var (state, now) = (_states.Of(job), DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        if (job.IsDisabled) return false;
        if (state.FailCount > 0)
            return !new Ring(node).IsDown(job.Target) && now - state.LastTry >= (state.FailCount > 3 ? 1800 : 300 * state.FailCount);
        if (job.Section.Settings.GetValueOrDefault("schedule", "*/15") is not ['*', '/', .. var minutes]) return state.LastTry == 0;
        return now / 60 / Number(minutes) > state.LastTry / 60 / Number(minutes);
    }

    private IDisposable LockNode() => FileLock.Take(Path.Combine(node.Run, "pvesr.lck"), seconds: 60, "/var/lock/pvesr.lck");

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static void Logged(Action act)
    {
        try
        {
            act();
        }
        catch (PveException e)
        {
            Console.Error.WriteLine($"replication: {e.Message}");
        }
    }
}
