namespace ActorHa.Agent.Os;

/// <summary>The kernel's bonds. Those of Open vSwitch are not shown in sysfs.</summary>
/// <param name="folder">The folder of the network interfaces.</param>
public sealed class Bonds(string folder = "/sys/class/net")
{
    /// <summary>Describes each bond that has a dead port.</summary>
    public IEnumerable<string> Faults() =>
        from bond in Words("bonding_masters")
        let ports = Words($"{bond}/bonding/slaves")
        let dead = Array.FindAll(ports, IsDead)
        where dead.Length > 0 && IsSetUp(bond)
        select $"the bond {bond} has {ports.Length - dead.Length} of {ports.Length} ports (no link on {string.Join(", ", dead)})";

    /// <summary>A bond without link monitoring calls every port up, so the port's own state counts too.</summary>
    private bool IsDead(string port) =>
        Words($"{port}/bonding_slave/mii_status") is [not "up", ..] || Words($"{port}/operstate") is ["down" or "lowerlayerdown"];

    /// <summary>The kernel shows <c>carrier</c> only for an interface that an administrator has set up.</summary>
    private bool IsSetUp(string bond) => Words($"{bond}/carrier").Length > 0;

    private string[] Words(string file) => SysFile.Read(Path.Combine(folder, file)).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
