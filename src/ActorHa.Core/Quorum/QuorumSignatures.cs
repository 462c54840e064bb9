namespace ActorHa.Core;

/// <summary>
/// Whoever can write to etcd can replace the whole journal by one that names no key, or their own. So nothing of it is shown or acted
/// on before it has an entry signed with a key that this member's own files name. The hashes tie all earlier entries to that one.
/// </summary>
public sealed partial class DecisionEngine
{
    private const string Unsigned =
        "no host has signed this journal with the present key: it is forged, or a backup from before a rotation";

    private bool _needsSignature;

    private bool IsHidden => _needsSignature && _state.Index > 0;

    /// <summary>Notes the signature of a checked entry; false = it begins a generation under a key that is not the hosts'.</summary>
    private bool NoteSignature(JournalEntry entry, ClusterState after)
    {
        if (entry.Signature is null || Signatures.KeyFor(_state, entry.Events) is not { } key) return true;
        // The replay may have begun at a forged checkpoint, so the host must have signed this very state.
        if (_view.Keys?.Trusts(key) == true) _needsSignature = _needsSignature && JournalCodec.Hash(after) != entry.StateAfter;
        else if (key != _state.Trust?.Key && !_needsSignature) return false;
        return true;
    }

    /// <summary>A snapshot skips the entries before it, so its own entry must have that signature.</summary>
    private bool IsSignedSnapshot(ClusterState state, JournalEntry entry, ReadOnlySpan<byte> stored) =>
        state.Trust?.Key is { } key && _view.Keys?.Trusts(key) == true && Signatures.IsSigned(entry, stored, key, _view.Keys);
}
