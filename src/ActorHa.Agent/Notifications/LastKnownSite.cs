using System.Collections.Immutable;
using System.Text.Json;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Keeps the channels and the guests' names on this member's disk, so that it can call for help when it starts without a majority and
/// cannot read the journal. Nothing else may rest on that file.
/// </summary>
public sealed class LastKnownSite
{
    private readonly string? _path;
    private readonly ClusterReadModel _readModel;
    private volatile Content _content = Content.Empty;
    private string _stored = "";

    /// <param name="stateDirectory">The file's folder; null keeps no file.</param>
    /// <param name="readModel">The journal's state.</param>
    /// <param name="earlier">What an earlier agent knew, in place of the file.</param>
    public LastKnownSite(string? stateDirectory, ClusterReadModel readModel, LastKnownSite? earlier = null)
    {
        _readModel = readModel;
        _path = stateDirectory is null ? null : Path.Combine(stateDirectory, "last-known.json");
        _content = earlier?._content ?? Read();
    }

    /// <summary>Whether the journal has not been read, and the file stands in for it.</summary>
    public bool IsInUse => _readModel.First is null && _content != Content.Empty;

    /// <summary>The channels; null while they are not known.</summary>
    public IReadOnlyDictionary<string, NotifyConfig>? Channels
    {
        get
        {
            if (IsInUse) return _content.Channels;
            return _readModel.First is null ? null : _readModel.Now!.State.Config.Notify;
        }
    }

    /// <summary>While it is in use, the guests that should run, except those that this boot of this host was running.</summary>
    public IReadOnlyList<string> GuestsThatMayBeDown(BootId boot) =>
        IsInUse ? [.. _content.Guests.Except(_content.Boot == boot.Value ? _content.GuestsHere : [])] : [];

    /// <summary>Follows the journal. If the file cannot be written, the disk has an alarm of its own.</summary>
    public void Keep()
    {
        if (_readModel.Confirmed is not { } s || _readModel.Now is not { View: var v }) return;
        var wanted = s.Config.Vms.Keys.Where(vm => s.Vm(vm).Wanted).ToList();
        var here = wanted.Where(vm => s.Owns(v.Self, vm) && s.Vm(vm).Active);
        _content = new(s.Config.Notify, [.. wanted.Select(vm => vm.Value)], v.Boot.Value, [.. here.Select(vm => vm.Value)]);
        if (_path is null) return;

        var text = JsonSerializer.Serialize(_content);
        if (text == _stored) return;
        try
        {
            AtomicFile.Write(_path, text, durable: true, AtomicFile.Private);
            _stored = text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It is tried again in the next turn.
        }
    }

    private Content Read()
    {
        try
        {
            if (!File.Exists(_path)) return Content.Empty;
            _stored = File.ReadAllText(_path);
            var content = JsonSerializer.Deserialize<Content>(_stored);
            return content is { Channels: not null, Guests: not null, GuestsHere: not null } ? content : Content.Empty;
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            return Content.Empty;
        }
    }

    private sealed record Content(
        ImmutableSortedDictionary<string, NotifyConfig> Channels,
        IReadOnlyList<string> Guests,
        string Boot,
        IReadOnlyList<string> GuestsHere)
    {
        public static readonly Content Empty = new(ClusterConfig.None.Notify, [], "", []);
    }
}
