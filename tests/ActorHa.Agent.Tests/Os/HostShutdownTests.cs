using ActorHa.Agent.Os;

namespace ActorHa.Agent.Tests.Os;

public sealed class HostShutdownTests
{
    [Theory]
    [InlineData("412 reboot.target          start waiting\n498 actorha-agent.service  stop  running\n", true)]
    [InlineData("  7 kexec.target start waiting\n", true)]
    [InlineData("412 poweroff.target        start waiting\n498 reboot-notice.service  start running\n", false)]
    [InlineData("", false)]
    public void Only_a_job_that_starts_a_reboot_is_one(string jobs, bool isReboot) =>
        Assert.Equal(isReboot, HostShutdown.HasRebootJob(jobs));
}
