using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.World;
using static ActorHa.Dashboard.Tests.SimulatedOutage;

namespace ActorHa.Dashboard.Tests;

/// <summary>Small PCs behind smart plugs, whose guest mail waits for its host. The views are those of the other host.</summary>
public sealed class ReplicaOutageTests : IDisposable
{
    private readonly SimulatedOutage _site = new(Second, DeviceKind.Plug, isReplicated: true);

    private bool IsRunning => _site.World.RunsOn("mail").Any(host => _site[host].Runs);

    public void Dispose() => _site.Dispose();

    [Theory]
    [InlineData(false, 40)]
    [InlineData(true, 40)]
    [InlineData(true, 150)]
    public void The_headline_names_the_guest_until_it_runs_and_nothing_offers_a_loss(bool hangs, int bootSeconds)
    {
        _site.World.BootTime = TimeSpan.FromSeconds(bootSeconds);
        if (hangs) _site[First].Freeze();
        else _site[First].Supply.SetCord(isIn: false);
        _site.Run(5);
        _site[First].Supply.SetCord(isIn: true);

        for (var seconds = 0; !IsRunning; seconds++)
        {
            Assert.InRange(seconds, 0, bootSeconds + 60);
            _site.Views.Follow();
            var picture = _site.Views.Picture();
            Assert.Matches("^mail (is|may be) down", picture.Headline.Word);
            var mail = picture.Status.Vms.Single(vm => vm.Name == "mail");
            Assert.True(mail.Condition == GuestCondition.ComingBack, $"after {seconds} s: {mail}");
            Assert.DoesNotMatch("--use-copy-on|actorha power off", picture.Status.Situation!.Text);
            _site.World.Run(1);
        }
        Assert.All(_site.Views.Notified.SelectMany(NotificationText.Message), line => Assert.DoesNotContain("--use-copy-on", line));
    }

    [Theory]
    [InlineData(true, 6, false)]
    [InlineData(true, 13, true)]
    [InlineData(false, 6, true)]
    [Trait("Length", "Medium")]
    public void A_replica_that_is_too_old_is_offered_only_if_the_host_does_not_boot(bool hasCord, int bootMinutes, bool isOffered)
    {
        _site.World.Storage.Zfs.Replicate(new("mail")).FailsAfter = 0;
        _site.Run(700);
        _site.World.BootTime = TimeSpan.FromMinutes(bootMinutes);
        _site[First].Freeze();
        _site[First].Supply.SetCord(hasCord);
        _site.Run((bootMinutes - 1) * 60);

        Assert.False(IsRunning);
        var told = _site.Views.Notified.SelectMany(NotificationText.Message).Append(_site.Views.Picture().Headline.Sentence);
        Assert.Equal(isOffered, told.Any(line => line.Contains("--use-copy-on", StringComparison.Ordinal)));
    }
}
