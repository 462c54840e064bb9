using System.Diagnostics;
using ActorHa.Cli.Commands;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>Uses the container's token if its volume is new, or if the cluster has gone on without that volume.</summary>
internal sealed class ContainerJoin(CommandContext call, ContainerLog log)
{
    private const string Source = "join", Variable = WitnessContainer.TokenVariable;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly SetupFiles _files = new(call.Terminal.Host);

    private bool HasJoined => File.Exists(_files.Member) && !File.Exists(_files.Joining) && !File.Exists(_files.Rejoining);

    /// <summary>Returns whether the volume has the files of a member afterwards.</summary>
    public async Task<bool> RunAsync()
    {
        var token = call.Terminal.Variable(Variable) ?? "";
        var file = token.Length > 0 ? "-" : call.Terminal.Variable($"{Variable}_FILE");
        if (HasJoined)
        {
            log.Write(Source, "this volume has joined already, so a token is used only if the cluster has gone on without it");
            if (string.IsNullOrEmpty(file) || !await AwaitExclusionAsync()) return true;
            log.Write(Source, "the cluster has gone on without this volume, so it joins again with the token");
        }
        else if (string.IsNullOrEmpty(file))
        {
            log.Write(Source, $"this volume has not joined a cluster: set {Variable} to the token that actorha init has printed");
            return false;
        }

        // The join is a process of its own, so that its memory is free afterwards.
        var start = new ProcessStartInfo(call.Terminal.Host.At("/usr/bin/actorha"), ["join", "--token-file", file]);
        var code = await new ChildProcess(Source, log, call.Terminal.Clock).RunAsync(start, token, call.Cancel);
        if (code == ExitCodes.Ok) return true;
        log.Write(Source, $"actorha join has failed with exit code {code}{(code > 128 ? $", by signal {code - 128}" : "")}");
        if (HasJoined) log.Write(Source, "for a new token, run actorha member replace on a host, and then the commands that it prints");
        return HasJoined;
    }

    /// <summary>Waits until the agent has a quorum, or says that it is excluded. A working volume needs no token.</summary>
    private async Task<bool> AwaitExclusionAsync()
    {
        while (!call.Cancel.IsCancellationRequested)
        {
            var status = await StatusAsync();
            if (SituationKinds.Named(status?.Situation?.Kind) == SituationKind.Excluded) return true;
            if (status is { Quorate: true, Starting: false }) return false;
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return false;
    }

    private async Task<StatusDto?> StatusAsync()
    {
        try
        {
            return await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        }
        catch (Exception e) when (e is NoAnswerException or BadRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
