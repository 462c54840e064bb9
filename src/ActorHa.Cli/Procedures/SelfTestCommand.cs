using System.CommandLine;
using ActorHa.Cli.Commands;

namespace ActorHa.Cli.Procedures;

/// <summary><c>actorha selftest</c>: its options, its question, its clean-up and its result.</summary>
internal sealed class SelfTestCommand
{
    public const string Name = "selftest";

    /// <summary>After Ctrl-C the command goes on for at most this long, because a host may have to boot.</summary>
    public static readonly TimeSpan CleanUpTime = ClusterOperator.BootTimeout;

    private readonly Option<string?> _storage = new("--storage")
    {
        Description = "Shared or replicated storage for the test guest: a storage of Proxmox VE, a pool of libvirt, or a directory",
        HelpName = "STORAGE",
    };

    private readonly Option<string?> _host = new("--host") { Description = "Cut the power of this host only", HelpName = "HOST" };
    private readonly Option<bool> _moves = new("--move-guests") { Description = "Empty each host by live moves, and move its guests back" };
    private readonly Option<bool> _cord = new("--pull-cord") { Description = "Also ask you to pull each host's power cords" };
    private readonly Option<string?> _report = FileArguments.Option("--report", "FILE", "Save the result, without names or addresses");
    private readonly Option<bool> _cleanUp = new("--clean-up") { Description = "Only remove what an earlier test has left" };
    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask for confirmation" };

    public Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var command = new Command(Name, "Move, kill and fail over a disposable guest; typed on the witness, it tests every host")
        {
            _storage, _host, _moves, _cord, _report, _cleanUp, _yes,
        };
        act(command, (call, parsed) => RunAsync(new(call), parsed));
        return command;
    }

    private async Task<int> RunAsync(ClusterOperator cluster, ParseResult parsed)
    {
        var (terminal, cancel) = (cluster.Call.Terminal, cluster.Call.Cancel);
        var hosts = ClusterOperator.Hosts(await cluster.StatusAsync());
        using var file = new ProcedureProgressFile<SelfTestPlan>(terminal, Name);
        var unfinished = file.Read();
        var storage = unfinished?.Storage ?? parsed.GetValue(_storage) ?? throw new BadRequestException("name the storage with --storage");
        if (parsed.GetValue(_cleanUp))
            return await CleanUpAsync(cluster, unfinished ?? new(storage, [], false), file) ? ExitCodes.Ok : ExitCodes.Refused;
        if (unfinished is not null) throw new ProcedureException("an earlier test is unfinished: run actorha selftest --clean-up");

        var plan = await SelfTestPlan.MakeAsync(cluster, storage, parsed.GetValue(_host), parsed.GetValue(_moves), parsed.GetValue(_cord));
        var inventory = await SelfTestInventory.TakeAsync(cluster, storage);
        plan = plan.For(inventory.Answers);
        var untested = hosts.Except(plan.Targets.Select(target => target.Host))
            .Select(host => $"{host} is not fenced in this test. For that, run it on another member with --host {host}.").ToList();
        foreach (var line in plan.Describe().Concat(untested)) cluster.Print(line);
        if (!parsed.GetValue(_yes) && !await Task.Run(() => terminal.Confirm("Run the test?")).WaitAsync(cancel)) return ExitCodes.Bad;

        // The file is created now, so that a wrong path does not cost the result.
        await using var report = parsed.GetValue(_report) is { } path ? File.CreateText(path) : TextWriter.Null;
        var results = new SelfTestResults();
        using var hangUp = new HangUpWatcher(cluster.Call);
        cluster = new(hangUp.Call);
        await ProcedureNotices.SendAsync(cluster.Call, $"{terminal.Operator} has begun a self-test");
        var (code, verdict) = await TestAsync(new(hangUp.Call with { Cancel = hangUp.Interrupted }), file.Save(plan), results);
        foreach (var line in results.Report(inventory)) await report.WriteLineAsync(line);
        await report.FlushAsync(CancellationToken.None);
        if (code != ExitCodes.Ok) cluster.Print(verdict);
        var afterInterruption = new ClusterOperator(cluster.Call with { Cancel = CancellationToken.None });
        var isClean = await CleanUpAsync(cancel.IsCancellationRequested ? afterInterruption : cluster, plan, file);
        foreach (var line in (string[])["", .. results.Table(), "", verdict, .. untested]) cluster.Print(line);
        var rest = isClean ? "" : " Its clean-up is not complete.";
        await ProcedureNotices.SendAsync(cluster.Call, verdict + rest, hasFailed: code == ExitCodes.Refused || !isClean);
        return code == ExitCodes.Ok && !isClean ? ExitCodes.Refused : code;
    }

    private static async Task<(int Code, string Verdict)> TestAsync(ClusterOperator cluster, SelfTestPlan plan, SelfTestResults results)
    {
        try
        {
            await new SelfTest(cluster, plan, results).RunAsync();
            results.Outcome = "passed";
            return (ExitCodes.Ok, "The self-test has passed.");
        }
        catch (OperationCanceledException)
        {
            results.Outcome = "interrupted";
            return (ExitCodes.NoAnswer, "The self-test was interrupted.");
        }
        catch (Exception e) when (ProcedureException.IsClusterFailure(e))
        {
            return (ExitCodes.Refused, $"The self-test has FAILED: {e.Message}.");
        }
    }

    private static async Task<bool> CleanUpAsync(ClusterOperator cluster, SelfTestPlan plan, ProcedureProgressFile<SelfTestPlan> file)
    {
        cluster.Print("Cleaning up.");
        try
        {
            await new SelfTestCleanUp(cluster, plan).RunAsync();
            file.Delete();
            return true;
        }
        catch (Exception e) when (e is OperationCanceledException || ProcedureException.IsClusterFailure(e))
        {
            cluster.Print($"The clean-up is not complete: {e.Message}. When all hosts are back, run actorha selftest --clean-up here.");
            return false;
        }
    }
}
