using ActorHa.Lab;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>The storage lab's referee sees what it is there to see.</summary>
public sealed class StorageRefereeTests
{
    [Theory]
    [InlineData("1 1,1 2,1 3,1 4", "mail a 1 3", null)]
    [InlineData("1 1,1 2,1 3,1 4", "mail a 1 1", "has lost writes of epoch 1")]
    [InlineData("1 1,1 2,2 1,2 2", "mail a 2 1", "has lost writes of epoch 1")]
    [InlineData("1 1,2 1,2 2,1 2", "mail a 1 1\nmail a 2 1", "after its successor")]
    [InlineData("1 1", "", "has completed no write")]
    public void The_storage_checker_finds_a_lost_write_and_two_writers(string heard, string disk, string? fault)
    {
        using var referee = new StorageReferee();
        foreach (var line in heard.Split(',')) referee.Hear($"mail a {line}", DateTimeOffset.UnixEpoch);
        Assert.Contains(fault ?? "none", referee.Judge("mail", referee.Completed("mail"), disk) ?? "none");
    }
}
