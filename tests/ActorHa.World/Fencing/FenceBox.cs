using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Carries out the effects of <see cref="HostFencer"/> for one host. It combines the levels as <c>FencePlugs</c> does.</summary>
internal sealed class FenceBox(WorldModel world, SimMember member, SimMember target) : ILetterBox
{
    private readonly HostFencer _fencer = new(
        member.Machine.Now,
        () => member != target && member.Fencers.State.Config.MayFence(member.Name)
            ? Arming.Fingerprint(member.Fencers.State, target.Name)
            : null);

    private readonly int _life = member.Life;
    private ChassisStamp?[] _stamps = [];
    private FenceOrder? _order;
    private WatchBox? _watcher;
    private int _checkTimers;

    public void Stamp() => _stamps = [.. world.FenceLevels.Select(level => level.StampFor(member))];

    public void AskFor(WatchBox watcher)
    {
        _watcher = watcher;
        member.Post(this, new PowerWanted());
    }

    public void Take(object message)
    {
        if (message is WatchedPowerRead { Read: var read }) member.Post(_watcher!, new PowerAnswered(read.Asked, read.Reading));
        if (message is ProtectionChecked result) member.Tell(new ProtectionReported(target.Name, result.Protection));
        if (message is FenceOrdered { Order: { } order }) _order = order;
        foreach (var effect in _fencer.Receive((FenceMessage)message, member.Machine.Now, member.Waited, member.Heart.View(target)))
        {
            if (_life != member.Life) return;
            Action execute = effect switch
            {
                ReportFence progress => () => member.Tell(new FenceProgressReported(target.Name, progress.Report)),
                ReportFalseOff found => () => member.Tell(new FalseOffReported(target.Name, found.Finding)),
                WakeFencer wake => () => member.PostLater(wake.After, this, new FenceTick()),
                ScheduleStallCheck stall => () => member.PostLater(stall.After, this, new StallCheck()),
                ReadPower reading => () => Read(reading.Level, answer => answer),
                ReadPowerForWatcher => () => Read(HostFencer.FirstLevel, answer => new WatchedPowerRead(answer)),
                SendPowerOff off => () => PowerOff(off),
                SendPowerOn on => () => PowerOn(world.FenceLevels[on.Level]),
                CheckProtection check => () => Check(check),
                ScheduleProtectionCheck next => () => ScheduleCheck(next.After),
            };
            execute();
        }
    }

    private void Read(int level, Func<PowerRead, FenceMessage> toMessage)
    {
        // Stamped before the question is sent: an answer is evidence about a time after this.
        var asked = member.Machine.Now;
        world.Step(member, StepKind.Reading, target.Name.Value, () => world.FenceLevels[level]
            .Read(member, target.Machine, reading => Answer(StepKind.Reading, toMessage(new(asked, reading, level)))));
    }

    private void PowerOff(SendPowerOff off)
    {
        world.Audit.PowerOffSent(member, target.Name, off.Switch);
        world.Step(member, StepKind.Set, target.Name.Value, () => world.FenceLevels[off.Level]
            .Set(member, target.Machine, _stamps.ElementAtOrDefault(off.Level), outcome => Answer(StepKind.Set, outcome)));
    }

    private void PowerOn(SimFenceLevel level)
    {
        world.Audit.PowerOnSent(member, target.Name, _order);
        foreach (var other in world.FenceLevels.Where(other => other != level)) other.On(member, target.Machine, _ => { });
        level.On(member, target.Machine, outcome => Answer(StepKind.Set, outcome));
    }

    private void Check(CheckProtection check)
    {
        var host = member.Fencers.State.Host(target.Name);
        var isArmed = host.Armed == check.Fingerprint;
        var found = world.FenceLevels.ConvertAll(level => level.IsPlugOf(member, target.Machine, host.Macs, check.IsHostHeard || isArmed));
        var isWrong = found.Contains(false);
        var isReady = !isWrong && (isArmed ? found.Contains(true) : !found.Contains(null));
        var detail = string.Join(" | ", found.Select(Describe));

        // The result is a moment younger than the entry that has led to the check.
        var protection = new Protection(isReady, isWrong, check.Fingerprint, detail, member.Machine.Now + new TimeSpan(1))
        {
            RoundTrip = isReady ? world.FenceLevels[found.IndexOf(true)].SlowAgent : null,
            Readings = world.FenceLevels.Index()
                .Where(level => level.Item.ShownInCheck(member, target.Machine) != Power.Unknown)
                .ToImmutableSortedDictionary(level => level.Index, level => level.Item.ShownInCheck(member, target.Machine)),
            IdentifyingLevels = [.. Enumerable.Range(0, found.Count).Where(i => found[i] == true && !world.FenceLevels[i].Kind.IsOutlet())],
        };
        if (world.FenceLevels is [{ ForeignGuid: { } guid }] && found[0] is not null)
            protection = protection with
            {
                Detail = $"its BMC has the GUID {guid}",
                IdentifyingLevels = [],
                ForeignGuids = protection.ForeignGuids.Add(0, guid),
            };
        member.PostLater(found.Contains(null) ? SimFenceLevel.Patience : TimeSpan.Zero, this, new ProtectionChecked(protection));

        static string Describe(bool? isOwn) => isOwn switch
        {
            true => "its own MAC is in its slot",
            false => "another host's MAC is in its slot",
            null => "no answer",
        };
    }

    private void ScheduleCheck(TimeSpan after)
    {
        var timer = ++_checkTimers;
        world.Time.After(after * member.Fencers.CheckJitter, () =>
        {
            if (_life == member.Life && timer == _checkTimers) member.Post(this, new ProtectionCheckDue());
        });
    }

    private void Answer(StepKind step, object message)
    {
        member.Post(this, message);
        if (_life == member.Life) world.Stepped(member, step, target.Name.Value);
    }
}
