namespace ActorHa.Ports.Api;

/// <summary>The responses of a host's fence devices to <c>actorha fence probe</c>, without secrets. <c>--record</c> saves them.</summary>
/// <param name="Host">The host.</param>
/// <param name="Macs">The host's network addresses.</param>
/// <param name="Uuid">The host's UUID, if that tells it from the other hosts.</param>
/// <param name="Serial">The host's serial number, if no other host has the same.</param>
/// <param name="Plugs">The host's plugs, level by level.</param>
public sealed record FenceProbeDto(string Host, IReadOnlyList<string> Macs, string Uuid, string Serial, IReadOnlyList<PlugProbeDto> Plugs)
{
    /// <summary>The number of this format.</summary>
    public int Format { get; init; } = 1;
}

/// <summary>The probe of one plug.</summary>
/// <param name="Device">The device's name.</param>
/// <param name="Driver">The device's driver.</param>
/// <param name="Options">The driver's options.</param>
/// <param name="Plug">The plug.</param>
/// <param name="Steps">A check, then a reading of the power.</param>
public sealed record PlugProbeDto(
    string Device, string Driver, IReadOnlyDictionary<string, string> Options, string Plug, IReadOnlyList<ProbeStepDto> Steps);

/// <summary>The requests of one probe step, and the driver's conclusion from the responses.</summary>
/// <param name="Name"><c>check</c> or <c>power</c>.</param>
/// <param name="Exchanges">The requests and responses, in order.</param>
/// <param name="Result"><c>ready</c> or <c>not ready</c>; or the power.</param>
/// <param name="Detail">The reason for the result.</param>
/// <param name="Milliseconds">How long the step took.</param>
public sealed record ProbeStepDto(string Name, IReadOnlyList<DeviceExchangeDto> Exchanges, string Result, string Detail, long Milliseconds)
{
    /// <summary>The result of a check that has passed.</summary>
    public const string Ready = "ready";
}

/// <summary>One answer of a device.</summary>
/// <param name="Question">An HTTP method with its path, an SNMP object, or a fence agent's action.</param>
/// <param name="Status">The HTTP status, or the agent's exit code; 0 for SNMP.</param>
/// <param name="Answer">The body, the value, or the output.</param>
/// <param name="Headers">The HTTP headers that the driver reads; for a fence agent, its <c>stderr</c>.</param>
public sealed record DeviceExchangeDto(string Question, int Status, string Answer, IReadOnlyDictionary<string, string>? Headers = null);
