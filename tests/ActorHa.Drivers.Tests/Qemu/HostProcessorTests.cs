using System.Text.Json;
using ActorHa.Drivers.Hypervisors.Migration;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>Debian 12's kernel 6.1.153 added the flag ibpb_exit_to_user. Debian 13's drops invpcid_single, and adds user_shstk.</summary>
public sealed class HostProcessorTests
{
    private const string Flags = "fpu aes avx2 invpcid_single hle rtm";

    [Theory]
    [InlineData(85, $"{Flags} ibpb_exit_to_user", null)]
    [InlineData(85, "rtm hle fpu aes avx2 user_shstk", null)]
    [InlineData(85, $"{Flags} md_clear", null)]
    [InlineData(85, "fpu aes avx2", "lacks these of its features: hle, rtm")]
    [InlineData(79, Flags, "has another (GenuineIntel model 6 79 instead of GenuineIntel model 6 85)")]
    public void Only_another_model_or_a_missing_feature_prevents_a_live_move(int model, string flags, string? why)
    {
        var offered = JsonSerializer.Deserialize<HostProcessor>(JsonSerializer.Serialize(HostProcessor.Of(CpuInfo(85, Flags))))!;
        Assert.Equal(why, offered.WhyNotOn(HostProcessor.Of(CpuInfo(model, flags))));
    }

    private static string CpuInfo(int model, string flags) =>
        $"vendor_id\t: GenuineIntel\ncpu family\t: 6\nmodel\t\t: {model}\nmodel name\t: Xeon\nflags\t\t: {flags}\n\nmodel\t\t: 1\n";
}
