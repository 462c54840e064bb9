using System.Collections.Immutable;

namespace ActorHa.Configuration;

/// <summary>Whether a fence agent's report of "off" is trusted.</summary>
/// <param name="Believed">Two such readings are proof.</param>
/// <param name="Why">How it decides, as the rest of a sentence that begins with "it".</param>
public sealed record FenceAgentTrust(bool Believed, string Why);

/// <summary>
/// Lists the fence agents whose "off" is trusted. Such an agent reports off only if the device did so for the requested plug, and fails
/// otherwise. An agent that reports off for every state other than on could cause a failover from a running host.
/// </summary>
/// <remarks>
/// Source of each line: the function <c>get_power_status</c> of the agent itself in fence-agents 4.12.1 (Debian 12), read
/// for this table, unless another is named. What the common library does with the answer: <c>fence_action</c> in
/// fencing.py fails where the status is neither "on" nor "off". Tried with the programs: fence_ipmilan and
/// fence_intelmodular. An agent that nobody has read is not trusted.
/// </remarks>
public static class TrustedFenceAgents
{
    private const string AllButOn = "reports off for anything that is not on, even an unreadable state";
    private const string KeepsMemory = "reports off for a suspended machine, which can resume";

    private static readonly ImmutableSortedDictionary<string, string> Believed = new Dictionary<string, string>
    {
        // ipmitool's "Chassis Power is off"; no such words: an error. The longer names are links to fence_ipmilan.
        ["fence_ipmilan"] = "reads ipmitool's value after \"Chassis Power is\"",
        ["fence_ipmilanplus"] = "is fence_ipmilan",
        ["fence_idrac"] = "is fence_ipmilan",
        ["fence_ilo3"] = "is fence_ipmilan",
        ["fence_ilo4"] = "is fence_ipmilan",
        ["fence_ilo5"] = "is fence_ipmilan",
        ["fence_imm"] = "is fence_ipmilan",
        ["fence_ilo"] = "reads the value in HOST_POWER",
        ["fence_ilo2"] = "is fence_ilo",
        ["fence_ilo_moonshot"] = "reads the value in the node's own row",
        ["fence_drac5"] = "takes racadm's ON or OFF; powering off is on",
        ["fence_rsa"] = "reads the value after \"Power:\"",
        ["fence_rsb"] = "takes on or off after \"Power Status\"",
        // Both have an option missing_as_off, which the configuration refuses.
        ["fence_bladecenter"] = "reads the value of power -state in the blade's own context",
        ["fence_hpblade"] = "reads the value after \"Power:\"",
        ["fence_eaton_snmp"] = "knows a value for on and one for off; another is an error",
        ["fence_eps"] = "knows 0 and 1 of the outlet; another is an error",
        ["fence_lindypdu"] = "knows a value for on and one for off; another is an error",
        ["fence_netio"] = "knows 0 and 1 of the outlet; another is no power state",
        ["fence_raritan"] = "knows powerState 1 and 2; another is an error",
        // get_power_fn: Paused and Suspended are on.
        ["fence_xenapi"] = "reports off only when power_state is Halted",
    }.ToImmutableSortedDictionary(StringComparer.Ordinal);

    private static readonly ImmutableSortedDictionary<string, string> Untrusted = new Dictionary<string, string>
    {
        ["fence_intelmodular"] = AllButOn + ", an absent slot too (the driver modular-server reads the same chassis)",
        ["fence_redfish"] = "believes OpenBMC when that reports a running system as off (the driver redfish reads the same BMC)",
        ["fence_apc"] = "reports off for a powered outlet whose name has a word that begins with OFF: FRONT OFFICE",
        ["fence_apc_snmp"] = AllButOn,
        ["fence_tripplite_snmp"] = AllButOn,
        ["fence_ibmblade"] = AllButOn,
        ["fence_ipdu"] = AllButOn,
        ["fence_emerson"] = AllButOn,
        ["fence_cyberpower_ssh"] = "knows outlets by one digit: of ten or more it takes the last of 10 to 19 for outlet 1",
        ["fence_cdu"] = "knows outlets by their names: of two with one name the last counts",
        ["fence_raritan_px3"] = "takes the state of an outlet with a blank in its name for that of the outlet before",
        ["fence_drac"] = "takes the first on or off of an answer about all modules",
        ["fence_amt"] = "reports off for every power state but S0, sleep too",
        ["fence_ilo_ssh"] = "reports off for every EnabledState that does not begin with enabled",
        ["fence_ilo3_ssh"] = "is fence_ilo_ssh, which reports off for every EnabledState that does not begin with enabled",
        ["fence_ilo4_ssh"] = "is fence_ilo_ssh, which reports off for every EnabledState that does not begin with enabled",
        ["fence_ilo5_ssh"] = "is fence_ilo_ssh, which reports off for every EnabledState that does not begin with enabled",
        ["fence_ilo_mp"] = "reports off for every EnabledState that does not begin with enabled",
        ["fence_cisco_ucs"] = "also reports off for a blade that is missing, and whatever is not on",
        ["fence_virsh"] = "reports off for every state but five: crashed, in shutdown, suspended too",
        ["fence_vmware_rest"] = KeepsMemory,
        ["fence_vmware_soap"] = KeepsMemory + ", and whatever is not poweredOn",
        ["fence_vmware_vcloud"] = KeepsMemory,
        // The API's status of a guest suspended to disk is "stopped", as of any without a process (known, not tried).
        ["fence_pve"] = KeepsMemory + " (suspended to disk)",
        ["fence_rhevm"] = "also reports off when the answer names no state",
        ["fence_lpar"] = "reports off for every state that it does not know",
        ["fence_zvmip"] = "also reports off for a guest that is not defined",
        ["fence_kubevirt"] = "also reports off when the running instance is not found",
        ["fence_azure_arm"] = "also reports off when only the network was cut",
        ["fence_skalar"] = "also reports off for suspended and unreachable machines",
        ["fence_dummy"] = "is made for tests: it reports off for a missing file",
    }.ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Looks up whether a fence agent is trusted.</summary>
    public static FenceAgentTrust Of(string agent) =>
        Believed.TryGetValue(agent, out var how) ? new(true, how)
        : Untrusted.TryGetValue(agent, out var why) ? new(false, why)
        : new(false, "is not in the list of agents whose power-off reporting has been reviewed");

    /// <summary>All agents of the table, for the test that compares it with what the programs do.</summary>
    public static IEnumerable<string> All => Believed.Keys.Concat(Untrusted.Keys);
}
