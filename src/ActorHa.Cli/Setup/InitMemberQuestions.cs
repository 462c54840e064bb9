using System.Net;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Import;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>
/// The members of a new cluster. Each is given as <c>NAME=ADDRESS</c>, as a host name, or as an address; an address may be a host name.
/// </summary>
/// <param name="options">The command-line options.</param>
/// <param name="answers">Asks for the rest.</param>
/// <param name="corosync">The nodes of Proxmox VE; none elsewhere.</param>
internal sealed class InitMemberQuestions(InitOptions options, InitAnswers answers, IReadOnlyList<CorosyncMember> corosync)
{
    private const string Form = "host name, or NAME=ADDRESS";

    private readonly LocalNetwork _network = answers.Network;

    /// <summary>Notes for the operator about the addresses.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The members of a configuration that was given with --config.</summary>
    public List<MemberAddress> Of(ClusterConfig config, string file)
    {
        List<string> given = [.. options.Hosts, .. options.Witness is { } witness ? [witness] : Array.Empty<string>()];
        List<MemberAddress> members = [];
        foreach (var name in config.Hosts.Keys.Concat(config.Witnesses))
            members.Add(Member(Take(given, name.Value), config.Witnesses.Contains(name) ? "--witness" : "--host"));
        return given.Count == 0 ? members : throw new BadRequestException(Terminal.Plain($"{given[0]} is not a member in {file}"));
    }

    /// <summary>The hosts, and the witness if there is one. The witness decides which of a host's addresses is used.</summary>
    /// <param name="nodes">The names of Proxmox VE's nodes.</param>
    /// <param name="witnessName">For a witness that is given by its address alone.</param>
    public (List<MemberAddress> Hosts, MemberAddress? Witness) Ask(IReadOnlyList<string> nodes, string witnessName)
    {
        var given = options.Hosts.ToList();
        List<string> named = [.. nodes.Select(node => Take(given, node)).ToList(), .. given];
        var lacksSelf = named.Count == 0;
        if (named.Count < 2) named.Add(answers.Get(null, "--host", $"The second host ({Form})", null, WhyNoMember));
        var witness = Witness(named.Count + (lacksSelf ? 1 : 0), nodes, witnessName);
        if (witness is not null && nodes.Contains(witness.Name)) named.RemoveAll(host => NameOf(host) == witness.Name);
        // With their addresses in a tunnel, the hosts would lose each other whenever the witness's line fails.
        var isBehindTunnel = witness is not null && _network.InTunnels.Contains(_network.SourceTo(witness.Address));
        var guide = isBehindTunnel ? null : witness;
        List<MemberAddress> hosts = [.. named.Select(host => Member(host, "--host", guide?.Address))];
        if (lacksSelf) hosts.Insert(0, Self([.. new[] { guide, hosts[0] }.OfType<MemberAddress>().Select(member => member.Address)]));
        if (guide is not null) CheckNetwork(hosts, guide);
        if (isBehindTunnel)
            Notes.Add(
                $"{witness!.Name} is behind a tunnel, and accepts each host only from the address above. Give each host a route such as "
                + $"ip route replace {witness.Address} dev TUNNEL src ADDRESS (docs/witness.md)");
        return (hosts, witness);
    }

    /// <summary>
    /// Lines for <c>cluster.links</c>: each link of corosync, for the members that do not have it as their main one.
    /// </summary>
    public IEnumerable<string> FurtherLinks(IReadOnlyList<MemberAddress> members) => CorosyncLinks
        .Further(corosync, [.. members.Select(member => (member.Name, member.Address))], _network.AddressOf)
        .Select(line => $"cluster.{line}");

    private static string Take(List<string> given, string name)
    {
        var named = given.Find(text => NameOf(text) == name) ?? name;
        given.Remove(named);
        return named;
    }

    /// <summary>The member name in NAME=ADDRESS or in a host name; null for an IP address.</summary>
    private static string? NameOf(string text)
    {
        if (text.Split('=') is [var name, _, ..]) return name.Trim().ToLowerInvariant();
        return MemberDraft.AddressIn(text) is null ? text.Split('.')[0].ToLowerInvariant() : null;
    }

    private MemberAddress? Witness(int hosts, IReadOnlyList<string> nodes, string usualName)
    {
        var text = options.Witness;
        if (hosts == 2) text ??= answers.Get(null, "--witness", $"The witness (IP address, {Form})", null, WhyNoMember);
        if (nodes.Count > 2)
            text ??= answers.Assume(null, "--witness", "A node that only votes (empty for none)", "", t => t == "" ? null : WhyNoMember(t));
        if (string.IsNullOrEmpty(text)) return null;
        // An address alone may be that of a node.
        var name = NameOf(text) ?? corosync.FirstOrDefault(node => node.Links.Contains(text))?.Name ?? usualName;
        var witness = Member(NameOf(text) is null ? $"{name}={text}" : text, "--witness");
        return nodes.Contains(witness.Name) && hosts < 3
            ? throw new BadRequestException($"--witness: {witness.Name} is one of the two hosts: the witness must be a third machine")
            : witness;
    }

    private MemberAddress Self(IReadOnlyList<IPAddress> others)
    {
        var name = answers.Assume(null, "--host", "Name of this host", _network.HostName, InitAnswers.WhyNoName).ToLowerInvariant();
        var own = _network.OwnTowards(others)?.ToString();
        var address = answers.Assume(null, $"--host {name}=ADDRESS", $"IP address of {name}", own, _network.WhyNoAddress);
        return MemberAddress.At(name, _network.AddressOf(address)!);
    }

    private MemberAddress Member(string text, string option, IPAddress? witness = null)
    {
        var written = text.Contains('=') ? text.Split('=', 2, StringSplitOptions.TrimEntries) : null;
        var name = answers.Get(written?[0] ?? NameOf(text), option, $"Name of {text}", null, InitAnswers.WhyNoName).ToLowerInvariant();
        var (flag, question) = ($"{option} {name}=ADDRESS", $"IP address of {name}");
        var place = written?[1] ?? (NameOf(text) is null ? text : null);
        place ??= answers.Assume(null, flag, question, Choose(name, text, witness)?.ToString(), _network.WhyNoAddress);
        answers.Get(place, flag, question, null, _network.WhyNoAddress);
        return MemberAddress.At(name, Nearest(_network.AddressesOf(place), witness)!);
    }

    /// <summary>Corosync often has a cable of its own, which the witness cannot reach. The node's name then leads to the LAN.</summary>
    private IPAddress? Choose(string name, string hostName, IPAddress? witness)
    {
        var node = corosync.FirstOrDefault(node => node.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        var candidates = (node?.Links ?? []).Append(hostName).SelectMany(_network.AddressesOf);
        var isSelf = name == _network.HostName;
        if (isSelf && witness is not null && _network.SourceTo(witness) is { } source) candidates = candidates.Append(source);
        return Nearest(candidates, witness);
    }

    private IPAddress? Nearest(IEnumerable<IPAddress> candidates, IPAddress? witness) =>
        candidates.FirstOrDefault(address => witness is null || _network.IsOnTheWayTo(witness, address)) ?? candidates.FirstOrDefault();

    private void CheckNetwork(List<MemberAddress> hosts, MemberAddress witness)
    {
        var apart = hosts.Where(host => !_network.IsOnTheWayTo(witness.Address, host.Address)).ToList();
        if (apart.Count == 0) return;
        Notes.Add(
            $"{string.Join(", ", apart.Select(host => $"{host.Name} ({host.Address})"))}: not in the network through which this machine "
            + $"reaches {witness.Name}. If {witness.Name} cannot reach that address, choose another with --host NAME=ADDRESS");
    }

    /// <summary>A name that does not resolve is accepted: its address is asked next.</summary>
    private string? WhyNoMember(string text)
    {
        if (NameOf(text) is not { } name) return null;
        if (text.Split('=', 2, StringSplitOptions.TrimEntries) is [_, var address])
            return InitAnswers.WhyNoName(name) ?? _network.WhyNoAddress(address);
        return text.Any(char.IsAsciiLetter) ? InitAnswers.WhyNoName(name) : _network.WhyNoAddress(text);
    }
}
