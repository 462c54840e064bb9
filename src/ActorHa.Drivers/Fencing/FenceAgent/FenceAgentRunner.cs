using System.Text;
using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>Runs the fence agent of one device. All plugs of the device share it, so that only one process runs at a time.</summary>
public sealed partial class FenceAgentRunner : IAsyncDisposable
{
    /// <summary>The plug name for a device with a single plug. No plug is then passed to the agent.</summary>
    public const string OnlyPlug = "-";

    /// <summary>Where distributions put the agents.</summary>
    public const string Folder = "/usr/sbin";

    /// <summary>The limit for one run's output. A status is only one line.</summary>
    private const int MaxOutput = 64 * 1024;

    private readonly FenceDeviceGate _gate = new();
    private readonly IReadOnlyDictionary<string, string> _secrets;
    private (DateTime Written, FenceAgentMetadata Metadata)? _metadata;

    /// <param name="options">How the agent is run.</param>
    /// <param name="secrets">Values of the options that <see cref="FenceAgentOptions.Secrets"/> names.</param>
    /// <param name="folder">Where the agent's program is.</param>
    /// <param name="time">Clock of the stamps; default: one that counts suspended time.</param>
    /// <exception cref="FormatException">A secret is missing or does not fit on one line. The message does not contain it.</exception>
    public FenceAgentRunner(
        FenceAgentOptions options, IReadOnlyDictionary<string, string> secrets, string folder = Folder, TimeProvider? time = null)
    {
        foreach (var name in options.Secrets)
        {
            if (!secrets.TryGetValue(name, out var value)) throw new FormatException($"the secret {name} is missing");
            if (value.Any(char.IsControl)) throw new FormatException($"the secret {name} holds a line break or another control character");
            if (value.Length > 4096) throw new FormatException($"the secret {name} is longer than 4096 characters");
        }
        (Options, _secrets, Program, Time) = (options, secrets, Path.Combine(folder, options.Agent), time ?? BootClock.Instance);
        // A configuration of an earlier release may have a secret among its options.
        var written = options.Options.Where(option => SecretOptions.IsSecret(option.Key)).Select(option => option.Value);
        Redactor = new(options.Secrets.Select(n => secrets[n]).Concat(written));
    }

    /// <summary>How the agent is run.</summary>
    public FenceAgentOptions Options { get; }

    internal string Program { get; }

    internal TimeProvider Time { get; }

    internal SecretRedactor Redactor { get; }

    internal PasswordHint Hint => new(_secrets.Values);

    /// <summary>The fence device of one plug.</summary>
    /// <param name="plug">The device's name for the plug; <c>-</c> if it has only one.</param>
    /// <exception cref="FormatException">The plug's name is invalid.</exception>
    public FenceAgentPlug Plug(string plug) =>
        plug.Length is 0 or > 256 || plug.Any(char.IsControl) || plug != plug.Trim()
            ? throw new FormatException($"\"{plug}\" is not a valid plug")
            // The agents' library would split the name at commas. Several plugs belong in the fence level's list instead.
            : plug.Contains(',', StringComparison.Ordinal)
                ? throw new FormatException($"plug \"{plug}\" names several; a level is a list of plugs")
                : new FenceAgentPlug(this, plug);

    /// <summary>Does nothing: a running process is ended by its own deadline.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Runs an action that changes nothing.</summary>
    internal async Task<FenceProgramRun> AskAsync(
        string action, string plug, TimeSpan timeout, CancellationToken cancel, int maxOutput = MaxOutput)
    {
        Task<FenceProgramRun> RunAsync(TimeSpan left, CancellationToken ct) =>
            FenceProgramRun.RunAsync(Program, () => Text(action, plug), left, maxOutput, ct);
        return FenceDeviceTrace.Agent(action, await _gate.AskAsync(EffectiveTimeout(timeout), RunAsync, cancel));
    }

    /// <summary>Runs an action that switches, unless it is held back at the last moment.</summary>
    /// <param name="action">off or on.</param>
    /// <param name="plug">The plug.</param>
    /// <param name="mayStill">Asked when the process already waits for its options.</param>
    /// <param name="timeout">The timeout of the run, and separately of the wait for an earlier run.</param>
    /// <param name="cancel">Cancels the run.</param>
    internal Task<FenceProgramRun> SwitchAsync(string action, string plug, Func<bool> mayStill, TimeSpan timeout, CancellationToken cancel)
    {
        var limit = EffectiveTimeout(timeout);
        return _gate.SwitchAsync(
            limit, ct => FenceProgramRun.RunAsync(Program, () => mayStill() ? Text(action, plug) : null, limit, MaxOutput, ct), cancel);
    }

    /// <summary>The agent's metadata, cached until its program file changes.</summary>
    internal async Task<(FenceAgentMetadata? Metadata, string Why)> MetadataAsync(TimeSpan timeout, CancellationToken cancel)
    {
        if (!File.Exists(Program)) return (null, $"there is no {Program} (actorha doctor names its package)");
        var written = File.GetLastWriteTimeUtc(Program);
        if (_metadata is { } known && known.Written == written) return (known.Metadata, "");
        var run = await _gate.AskAsync(
            EffectiveTimeout(timeout),
            (left, ct) => FenceProgramRun.RunAsync(Program, () => "action=metadata\n", left, FenceAgentMetadata.MaxBytes, ct),
            cancel);
        if (FenceDeviceTrace.Agent("metadata", run) is not { End: FenceProgramOutcome.Exited, ExitCode: 0 })
            return (null, $"no metadata: {Describe(run)}");
        try
        {
            var metadata = FenceAgentMetadata.Parse(run.Output);
            _metadata = (written, metadata);
            return (metadata, "");
        }
        catch (FormatException e)
        {
            return (null, Redactor.LastLine(e.Message));
        }
    }

    /// <summary>Describes a run for messages, without secrets.</summary>
    internal string Describe(FenceProgramRun run)
    {
        if (run.End == FenceProgramOutcome.Flooded) return run.Why;
        var errors = PythonWarning().Replace(run.Errors, "");
        var line = Redactor.LastLine(errors) is { Length: > 0 } error ? error : Redactor.LastLine(run.Output);
        // The agents' library says this for every status that it cannot read.
        if (line.Contains("Unable to obtain correct plug status", StringComparison.Ordinal))
            line = $"the device does not answer, or refuses the user, the password or the plug ({line})";
        var how = run switch
        {
            { End: FenceProgramOutcome.Exited } => $"exit {run.ExitCode}",
            { End: FenceProgramOutcome.Killed, ExitCode: < 0 } => $"the device did not answer in time ({run.Why})",
            _ => run.Why,
        };
        return line.Length > 0 ? $"{how}: {line}" : how;
    }

    /// <summary>A warning of the Python interpreter, with the line of source code below it.</summary>
    [GeneratedRegex(@"^\S+:\d+: \w*Warning: .*\n(  .*\n?)?", RegexOptions.Multiline)]
    private static partial Regex PythonWarning();

    private TimeSpan EffectiveTimeout(TimeSpan timeout)
    {
        var limit = timeout > Options.Timeout ? timeout : Options.Timeout;
        return limit < FenceAgentStamp.MaxRunTime ? limit : FenceAgentStamp.MaxRunTime;
    }

    /// <summary>
    /// The agent's standard input. The last value of a name wins (FenceAgentAPI), so no option can override the action or the plug.
    /// </summary>
    private string Text(string action, string plug)
    {
        var text = new StringBuilder();
        foreach (var (name, value) in Options.Options) Line(name, value);
        foreach (var name in Options.Secrets) Line(name, _secrets[name]);
        if (plug != OnlyPlug) Line("plug", plug);
        // An agent's default action is a reboot.
        Line("action", action);
        return text.ToString();

        // The library cuts blanks at both ends of a line, and one pair of quotes around a value.
        void Line(string name, string value) =>
            text.Append(name).Append('=').Append(value != value.Trim() || value is ['"', .., '"'] ? $"\"{value}\"" : value).Append('\n');
    }
}
