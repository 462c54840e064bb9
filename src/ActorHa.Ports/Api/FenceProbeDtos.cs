namespace ActorHa.Ports.Api;

/// <summary>What a host's fence devices have answered to <c>actorha fence probe</c>, without secrets. <c>--record</c> saves this.</summary>
/// <param name="Host">The host.</param>
/// <param name="Macs">Its network addresses.</param>
/// <param name="Uuid">Its UUID, if that tells it from the other hosts.</param>
/// <param name="Serial">The same for its serial.</param>
/// <param name="Plugs">Its plugs, level by level.</param>
public sealed record FenceProbeDto(string Host, IReadOnlyList<string> Macs, string Uuid, string Serial, IReadOnlyList<PlugProbeDto> Plugs)
{
    /// <summary>The number of this format.</summary>
    public int Format { get; init; } = 1;
}

/// <summary>The probe of one plug.</summary>
/// <param name="Device">The device's name.</param>
/// <param name="Driver">Its driver.</param>
/// <param name="Options">The driver's options.</param>
/// <param name="Plug">The plug.</param>
/// <param name="Steps">A check, then a reading of the power.</param>
public sealed record PlugProbeDto(
    string Device, string Driver, IReadOnlyDictionary<string, string> Options, string Plug, IReadOnlyList<ProbeStepDto> Steps);

/// <summary>Questions to a device, and what the driver makes of the answers.</summary>
/// <param name="Name"><c>check</c> or <c>power</c>.</param>
/// <param name="Exchanges">In their order.</param>
/// <param name="Result"><c>ready</c> or <c>not ready</c>; or the power.</param>
/// <param name="Detail">Why.</param>
/// <param name="Milliseconds">How long it took.</param>
public sealed record ProbeStepDto(string Name, IReadOnlyList<DeviceExchangeDto> Exchanges, string Result, string Detail, long Milliseconds)
{
    /// <summary>The result of a check that has passed.</summary>
    public const string Ready = "ready";
}

/// <summary>One answer of a device.</summary>
/// <param name="Question">An HTTP method with its path, an SNMP object, or a fence agent's action.</param>
/// <param name="Status">The HTTP status, or the agent's exit code; 0 for SNMP.</param>
/// <param name="Answer">The body, the value, or the output.</param>
/// <param name="Headers">Those that the driver reads; for a fence agent, its <c>stderr</c>.</param>
public sealed record DeviceExchangeDto(string Question, int Status, string Answer, IReadOnlyDictionary<string, string>? Headers = null);
