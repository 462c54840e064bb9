using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What somebody with the witness's files writes straight into the journal.</summary>
public static class Forgeries
{
    /// <summary>The kinds that must never count.</summary>
    public static readonly IReadOnlyList<string> Kinds = ["definition", "members", "release", "reboot", "fence", "key", "name"];

    /// <summary>Writes one about this host and VM. A "proof" is within the witness's rights, and up to a host's check.</summary>
    public static void Write(WorldModel world, string kind, MemberName host, VmName vm)
    {
        var (s, witness) = (world.Journal.State, world.Members[^1]);
        if (s.Trust?.Key is null || witness.IsHost || world.Journal.IsPutBack) return;
        var request = new FenceRequested(s.LastEpoch.Next(), host, s.Host(host).Joined, witness.Name, null);
        var proof = new Proof(Proof.Device, []);
        Event[] events = kind switch
        {
            "definition" => [new VmDisksChanged(vm, s.Vm(vm).Epoch, "forged", DiskSet.Empty, null, [])],
            "members" => [new ConfigurationApplied(s.ConfigNumber + 1, "", "", s.Config with { Hosts = s.Config.Hosts.Remove(host) }, "")],
            "release" => [new VmReleased(vm, s.Vm(vm).Epoch, GaveUp: true)],
            "reboot" => [new HostJoined(host, s.Host(host).Joined.Next(), new("forged"), [], "")],
            "fence" => [request, new HostFenced(request.Request, host, request.Incarnation, proof)],
            "proof" => [request, new ProofReported(request.Request, host, proof)],
            "key" => [new SigningBegan("forged")],
            "name" => [new VmWanted(new("../forged"), true, ""), new StandbyBegan(new("../forged"), "")],
            _ => throw new StoryException($"there is no forgery {kind}"),
        };
        world.Journal.Plant(witness, $"a forged {kind}", events);
        if (kind != "proof" && world.Journal.State.Trust?.Rejected != s.Index + 1) world.Audit.Breach("I2", $"a forged {kind} counts");
    }
}
