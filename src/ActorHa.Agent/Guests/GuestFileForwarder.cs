using System.Text.Json;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Guests;

/// <summary>Asks a host for <see cref="GuestFilesDto"/>.</summary>
public sealed record GuestFilesRequested(string Key);

/// <summary>Lets any member get an unmanaged guest's files from its host.</summary>
/// <param name="self">This member.</param>
/// <param name="readHere">Reads them on this host; it may block.</param>
public sealed class GuestFileForwarder(MemberName self, Func<string, GuestFilesDto> readHere) : IClusterService
{
    private const string Name = "guest-files";

    /// <summary>Below the size limit of Akka's messages.</summary>
    private const int MaxBytes = 100_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);
    private volatile ClusterContext? _cluster;

    /// <summary>The files become a definition, and any member can answer in a host's name. So hosts sign them as they do entries.</summary>
    public Func<(IJournalKeys Keys, string Key)?> Signing { get; init; } = () => null;

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<GuestFilesRequested>("guest-files-requested/1"), ClusterMessageType.Of<GuestFilesDto>("guest-files/1")];

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(this)), Name);
        _cluster = context;
    }

    /// <summary>The files from a guest's host, with the warnings of the other hosts too.</summary>
    public async Task<GuestFilesDto> AskAsync(MemberName host, string key, IEnumerable<MemberName> others)
    {
        var answers = await Task.WhenAll(others.Prepend(host).Select(each => AskAsync(each, key)));
        List<string> warnings = [.. answers.SelectMany(answer => answer.Warnings ?? [])];
        return answers[0] with { Warnings = warnings.Count > 0 ? warnings : null };
    }

    /// <summary>The files, or why they cannot be had.</summary>
    public async Task<GuestFilesDto> AskAsync(MemberName host, string key)
    {
        if (host == self) return await ReadAsync(key);
        var silent = GuestFiles.Refused($"the agent of {host} does not answer");
        try
        {
            if (_cluster?.Find(host, Name) is not { } there) return silent;
            var files = await there.Ask<GuestFilesDto>(new GuestFilesRequested(key), Timeout);
            return Signing() is not var (keys, signer) || keys.Verifies(signer, Content(key, files), files.Signature ?? "")
                ? files
                : GuestFiles.Refused($"the answer was not signed by a host: run the command on {host}");
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return silent;
        }
    }

    private async Task<GuestFilesDto> ReadAsync(string key)
    {
        try
        {
            return await BlockingWork.RunAsync(() => readHere(key)).WaitAsync(Timeout / 2);
        }
        catch (TimeoutException)
        {
            return GuestFiles.Refused($"its configuration cannot be read on {self}: the file system does not answer");
        }
    }

    /// <summary>What is signed. Warnings are only printed, and are left out.</summary>
    private static byte[] Content(string key, GuestFilesDto files) =>
        JsonSerializer.SerializeToUtf8Bytes<object[]>([key, files with { Signature = null, Warnings = null }], ApiContract.Json);

    private async Task<GuestFilesDto> AnswerAsync(string key)
    {
        var files = await ReadAsync(key);
        if (Content(key, files).Length > MaxBytes)
            files = GuestFiles.Refused($"its configuration is too large to be sent: run the command on {self}");
        if (Signing() is not var (keys, signer) || !keys.CanSign(signer)) return files;
        return files with { Signature = keys.Sign(signer, Content(key, files)) };
    }

    private sealed class Responder : ReceiveActor
    {
        public Responder(GuestFileForwarder forwarder) =>
            Receive<GuestFilesRequested>(request => forwarder.AnswerAsync(request.Key).PipeTo(Sender));
    }
}
