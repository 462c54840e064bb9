using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>A fence device that is only read unless the gate is open.</summary>
internal sealed class GatedDevice(IFenceDevice inner, ActionGate gate) : IFenceDevice
{
    private static readonly Task<SwitchAnswer> NotSent = Task.FromResult(new SwitchAnswer(SwitchResult.NotSent, ActionGate.Refusal));

    public string Name => inner.Name;

    public void Expect(HostHardware? hardware, Incarnation boot) => inner.Expect(hardware, boot);

    public void Exclude(IReadOnlyList<string> uuids) => inner.Exclude(uuids);

    public Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) => inner.ReadAsync(patience, cancel);

    public SwitchStamp? Stamp() => inner.Stamp();

    public void NameOrder(string order) => inner.NameOrder(order);

    public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel) =>
        gate.IsOpen ? inner.ForceOffAsync(stamp, patience, cancel) : NotSent;

    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        gate.IsOpen ? inner.PowerOnAsync(patience, cancel) : NotSent;

    public Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        gate.IsOpen ? inner.CheckAsync(hostMacs, patience, cancel) : InspectAsync(hostMacs, patience, cancel);

    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        inner.InspectAsync(hostMacs, patience, cancel);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
