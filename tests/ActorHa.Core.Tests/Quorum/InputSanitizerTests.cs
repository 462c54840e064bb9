using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Text from outside reaches the journal only as short plain text, also if the text beside it is clean.</summary>
public sealed class InputSanitizerTests
{
    private const string Raw = "red\u001b[31m";

    private static readonly string Plain = PlainText.Short(Raw);

    [Fact]
    public void Evidence_is_cleaned_and_limited_to_its_first_lines()
    {
        Assert.NotEqual(Raw, Plain);
        Assert.Equal<string>(["clean", Plain], InputSanitizer.Plain(["clean", Raw]));
        string[] lines = [.. Enumerable.Range(0, 65).Select(i => $"line {i}")];
        Assert.Equal<string>(lines[..64], InputSanitizer.Plain([.. lines]));
    }

    [Fact]
    public void One_description_or_guest_among_clean_ones_is_cleaned()
    {
        var described = new VmsDescribed([new(Lists, 0, A, ""), new(Mail, 0, A, "") { LocalDisk = Raw }]);
        Assert.Equal(Plain, ((VmsDescribed)InputSanitizer.Plain(described)).Vms[1].LocalDisk);
        var listed = new GuestsListed([new("libvirt", "1", "clean"), new("libvirt", "2", Raw)], At(1));
        Assert.Equal(Plain, ((GuestsListed)InputSanitizer.Plain(listed)).Guests[1].Name);
    }

    [Fact]
    public void The_user_of_a_hypervisors_task_is_cleaned()
    {
        static VmObservation Cleaned(VmObservation seen) => ((VmStatusReported)InputSanitizer.Plain(new VmStatusReported(Mail, seen))).Seen;
        var (seen, task) = (Case.TheSite().As(A).View.Vms[Mail], Backup with { User = Raw });
        Assert.Equal(Plain, Cleaned(seen with { EndedBy = task }).EndedBy!.User);
        Assert.Equal(Plain, Cleaned(seen with { Activity = new() { Task = task } }).Activity.Task!.User);
    }
}
