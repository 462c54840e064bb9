using System.Net;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Redfish;

/// <summary>One system of a Redfish BMC. It reads and switches only a system that has the host's UUID or serial.</summary>
public sealed class RedfishDevice : HttpFenceDevice
{
    /// <summary>For so long after a boot, a BMC may still show the Off from before it.</summary>
    public static readonly TimeSpan StaleFor = TimeSpan.FromSeconds(60);

    private readonly RedfishSession _session;
    private readonly string _plug;
    private RedfishSystem? _system;
    private volatile ExpectedBoot _expected;

    /// <exception cref="FormatException">An option is missing or wrong.</exception>
    public RedfishDevice(IReadOnlyDictionary<string, string> options, string password, string plug, TimeProvider? time = null)
        : base(password, TimeSpan.FromMilliseconds(long.Parse(JsonEndpoint.Option(options, "timeout-ms"))), time)
    {
        (_session, _plug) = (new(options, password, Pause), plug);
        _expected = new(null, Incarnation.None, Time.GetTimestamp());
    }

    /// <inheritdoc/>
    public override string Name => $"redfish {_session.Address.Host}{(_plug == RedfishSystem.OnlyOne ? "" : $" system {_plug}")}";

    private protected override string TimeoutKey => "the device's timeout";

    /// <inheritdoc/>
    public override void Expect(HostHardware? hardware, Incarnation boot)
    {
        if ((hardware, boot) != (_expected.Hardware, _expected.Boot)) _expected = new(hardware, boot, Time.GetTimestamp());
    }

    private protected override async Task<PowerReading> ReadAsync(DeviceCall call)
    {
        var expected = _expected;
        return await JudgeAsync(await OwnSystemAsync(call), expected, call);
    }

    /// <summary>Checks only that the system can be read. Its identity cannot be compared before the host has joined.</summary>
    private protected override async Task<FenceDeviceFault?> WhyNoAnswerAsync(DeviceCall call)
    {
        await RedfishSystem.FindAsync(_session, _plug, call);
        return null;
    }

    private protected override async Task<Func<Task<SwitchAnswer>>> PrepareAsync(bool on, DeviceCall call)
    {
        var expected = _expected;
        var system = await OwnSystemAsync(call);
        // A member that has just booted may have had no time for a check, and could otherwise not believe the Off that follows.
        if (StateOf(system) == "On") expected.WasSeenOn = true;
        var target = Reset(system).At("target").Text() ?? throw new FenceDeviceException("its system cannot be reset");
        var (command, goal) = on ? ("On", "On") : ("ForceOff", "Off");
        return SendAsync;

        async Task<SwitchAnswer> SendAsync()
        {
            var answer = await _session.SendAsync(HttpMethod.Post, target, new { ResetType = command }, call);
            var said = $"{Name}: {command}: {RedfishSession.Why(answer)}";
            if (answer.IsSuccess) return new(SwitchResult.Answered, said);
            // A server's error does not say whether the command was carried out.
            if ((int)answer.Status is < 400 or >= 500) return new(SwitchResult.Unanswered, said);
            // BMCs answer 400 or 409 if the system is already in the requested state.
            var state = answer.Status is HttpStatusCode.BadRequest or HttpStatusCode.Conflict ? StateOf(await OwnSystemAsync(call)) : "";
            return new(state == goal || state == $"Powering{goal}" ? SwitchResult.Answered : SwitchResult.Refused, said);
        }
    }

    /// <summary>
    /// Reads the power first where the system is known, because the caller compares it with the heartbeats at the start of the check. Then
    /// it finds the system again, whose chassis may have changed.
    /// </summary>
    private protected override async Task<ProtectionCheck> CheckAsync(DeviceCall call)
    {
        var check = _system is null ? null : await TryCheckAsync(_system, call);
        var found = _system = await RedfishSystem.FindAsync(_session, _plug, call);
        return check ?? await CheckAsync(found, call);
    }

    private protected override ValueTask CloseAsync() => _session.DisposeAsync();

    /// <summary>Null if the system's resources are no longer where they were found.</summary>
    private async Task<ProtectionCheck?> TryCheckAsync(RedfishSystem known, DeviceCall call)
    {
        try
        {
            return await CheckAsync(known, call);
        }
        catch (FenceDeviceException e) when (e.IsResourceMissing)
        {
            return null;
        }
    }

    private async Task<ProtectionCheck> CheckAsync(RedfishSystem found, DeviceCall call)
    {
        var expected = _expected;
        var system = await _session.GetAsync(found.Path, call);
        // The fencer expects each of its steps to take this long. A command needs two requests, and an "off" one more for each chassis.
        var roundTrip = call.LastRoundTrip * Math.Max(2, 1 + found.Chassis.Count);
        if (WhyNotOwn(system) is { } why)
            return new(false, $"{Name}: {why}", roundTrip, RedfishSystem.Is(system, expected.Hardware) == false);
        var types = Reset(system).At("ResetType@Redfish.AllowableValues").Items().Select(type => type.Text()).ToList();
        if (Reset(system).At("target").Text() is null || (types.Count > 0 && !types.Contains("ForceOff")))
            return new(false, $"{Name}: its system does not offer ForceOff", roundTrip);
        var reading = await JudgeAsync(system, expected, call);
        if (reading.Power == Power.Unknown) return new(false, reading.Detail, roundTrip);
        // Whether "off" is an error is left to the caller, which knows whether the host is running.
        var detail = $"{reading.Detail}; the system has the host's UUID or serial; only a drill shows that it also reports Off";
        return new(reading.Power == Power.On, detail, roundTrip)
        {
            Shown = reading.Power,
            IdentifiesHost = true,
            Warning = PowerRestorePolicy.WarningOfRedfish(Name, system.At("PowerRestorePolicy").Text()),
        };
    }

    private static JsonElement Reset(JsonElement system) => system.At("Actions", "#ComputerSystem.Reset");

    private static string StateOf(JsonElement resource) => PlainText.Short(resource.At("PowerState").Text() ?? "missing", 30);

    private async Task<PowerReading> JudgeAsync(JsonElement system, ExpectedBoot expected, DeviceCall call)
    {
        var state = StateOf(system);
        var detail = $"{Name}: the system's PowerState is {state}";
        if (state == "On")
        {
            expected.WasSeenOn = true;
            return new(Power.On, Name, detail);
        }
        if (state != "Off") return PowerReading.Unknown(detail);
        // OpenBMC derives the system's state from software, and calls every state Off that it does not know.
        foreach (var path in _system!.Chassis)
        {
            var chassis = StateOf(await _session.GetAsync(path, call));
            if (chassis != "Off") return PowerReading.Unknown($"{detail}, but its chassis' is {chassis}");
        }
        if (!expected.WasSeenOn && Time.GetElapsedTime(expected.Since) < StaleFor)
            return PowerReading.Unknown($"{detail}, which may be stale: it has not been seen On since the host's boot");
        return new(Power.Off, Name, _system.Chassis.Count > 0 ? $"{detail}, and so is its chassis'" : detail);
    }

    /// <summary>Reads the system and verifies its identity each time: two BMCs may have swapped addresses since the last check.</summary>
    private async Task<JsonElement> OwnSystemAsync(DeviceCall call)
    {
        _system ??= await RedfishSystem.FindAsync(_session, _plug, call);
        var system = await _session.GetAsync(_system.Path, call);
        return WhyNotOwn(system) is { } why ? throw new FenceDeviceException(why) : system;
    }

    private string? WhyNotOwn(JsonElement system)
    {
        var host = _expected.Hardware;
        if (RedfishSystem.Is(system, host) is not { } isOwn)
            return "it and the host have no UUID or serial that tells this host from others";
        var found = PlainText.Short($"{system.At("UUID").Text()}/{system.At("SerialNumber").Text()}", 100);
        return isOwn ? null : $"its system is another machine: it has the UUID and serial {found}, the host {host!.Uuid}/{host.Serial}";
    }

    /// <summary>The host's newest boot, and since when this member knows of it.</summary>
    private sealed record ExpectedBoot(HostHardware? Hardware, Incarnation Boot, long Since)
    {
        public bool WasSeenOn { get; set; }
    }
}
