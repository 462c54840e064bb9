using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A change of the configuration is stored as a patch, with the same effect.</summary>
public sealed class ConfigPatchTests
{
    [Fact]
    public void A_change_of_one_guest_among_seventy_stores_only_that_guest()
    {
        var before = Case.TheSite().And(Large(2, priority: 1), new CheckpointTaken()).State;
        var whole = Large(3, priority: 2);
        whole = whole with { Config = whole.Config with { Vms = whole.Config.Vms.Remove(Tickets) } };
        var stored = Assert.IsType<ConfigurationApplied>(Assert.Single(ConfigPatch.Shorten(before, [whole])));
        Assert.Equal([new VmName("big35")], stored.Config.Vms.Keys);
        Assert.InRange(JournalCodec.SizeOf(stored), 0, 10_000);
        Assert.Equal(JournalCodec.Hash(before.Evolve([whole], 99)), JournalCodec.Hash(before.Evolve([stored], 99)));
        Assert.Equal(before.ConfigText, TextPatch.Apply(whole.Text, stored.Patch!.Undo));
    }

    [Fact]
    public void Any_text_is_made_of_any_other_and_no_patch_throws()
    {
        string[] parts = ["a", "b\n", "}", "\r\n", "\n", "\U0001F600", "priority = 1\n", ""];
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            string AnyText() => string.Concat(random.GetItems(parts, random.Next(30)));
            var (original, changed) = (AnyText(), AnyText());
            Assert.Equal(changed, TextPatch.Apply(original, TextPatch.Between(original, changed)));

            var (start, length) = (random.Next(-2, 60), random.Next(-2, 60));
            var fits = start >= 0 && length >= 0 && start + length <= original.Length;
            Assert.Equal(fits ? original.Substring(start, length) : null, TextPatch.Apply(original, [new(start, length, "")]));
        }
    }

    private static ConfigurationApplied Large(long number, int priority)
    {
        var applied = Configures(number: number);
        var vms = applied.Config.Vms.SetItems(Enumerable.Range(0, 70).Select(i => KeyValuePair.Create(
            new VmName($"big{i}"),
            applied.Config.Vms[Mail] with { Priority = i == 35 ? priority : 1, Definition = new Random(i).GetHexString(6000) })));
        var text = string.Concat(vms.Select(vm => $"{vm.Key} {{\npriority = {vm.Value.Priority}\n{vm.Value.Definition}\n}}\n"));
        return applied with { Text = $"# configuration {number}\n{text}", Config = applied.Config with { Vms = vms } };
    }
}
