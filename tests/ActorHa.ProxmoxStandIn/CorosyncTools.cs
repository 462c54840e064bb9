namespace ActorHa.ProxmoxStandIn;

/// <summary>Corosync's tools, with the lines of their output that ActorHa reads (corosync 3.1.7, measured).</summary>
internal sealed class CorosyncTools(StandInNode node)
{
    private readonly Ring _ring = new(node);

    /// <summary><c>corosync-cmapctl</c>.</summary>
    internal int Cmapctl(string[] words)
    {
        if (File.Exists(node.CorosyncStopped)) throw new PveException("Failed to initialize the cmap API. Error CS_ERR_LIBRARY", 1);
        switch (words)
        {
            case ["-s", "quorum.device.votes", "u32", "0" or "1"]:
                _ring.SetDeviceVote(isLowered: words[3] == "0");
                return 0;
            case ["quorum."]:
                if (node.HasWitness) Console.WriteLine($"quorum.device.votes (u32) = {(_ring.IsLowered ? 0 : 1)}");
                Console.WriteLine("quorum.provider (str) = corosync_votequorum");
                return 0;
            default:
                throw Unknown("corosync-cmapctl", words);
        }
    }

    /// <summary><c>corosync-quorumtool -s</c>.</summary>
    internal int Quorumtool(string[] words)
    {
        if (File.Exists(node.CorosyncStopped)) throw new PveException("Cannot initialize CMAP service", 1);
        if (words is not ["-s"]) throw Unknown("corosync-quorumtool", words);
        var hasDaemon = node.HasWitness && !File.Exists(node.QDeviceDaemonStopped);
        var flags = _ring.DeviceVotesHere ? "A,V,NMW" : "A,NV,NMW";
        Console.WriteLine($"""
            Nodes:            {_ring.LiveNodes}
            Quorate:          {(_ring.IsQuorate ? "Yes" : "No")}
            Total votes:      {_ring.TotalVotes}
            Quorum:           {_ring.Quorum}
            """);
        foreach (var (index, name) in node.Nodes.Index().Where(member => !_ring.IsDown(member.Item)))
            Console.WriteLine($"{index + 1,10}          1   {(hasDaemon ? flags : "")} {name}{(name == node.Name ? " (local)" : "")}");
        return _ring.IsQuorate ? 0 : 2;
    }

    /// <summary><c>systemctl COMMAND corosync-qdevice</c>. The daemon does not start while its vote is 0.</summary>
    internal int DeviceUnit(string[] words)
    {
        if (words is ["reset-failed", _]) return 0;
        if (words is not ["restart", _]) throw Unknown("systemctl", words);
        if (_ring.IsLowered) return 1;
        File.Delete(node.QDeviceDaemonStopped);
        return 0;
    }

    private PveException Unknown(string program, string[] words)
    {
        var call = $"{program} {string.Join(' ', words)}";
        node.Refuse(call);
        return new PveException($"the stand-in does not know {call}");
    }
}
