using System.Runtime.Serialization;
using System.Text;
using ActorHa.Agent.Clustering;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>What members of two versions make of each other's messages.</summary>
public sealed class ClusterSerializerTests : IAsyncLifetime
{
    private const string Quiet =
        "akka { loglevel = OFF, stdout-loglevel = OFF, actor.serialization-settings.allow-unregistered-types = false }";

    private readonly ActorSystem _system = ActorSystem.Create("t", ActorSystemSetup.Create(
        BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(Quiet)),
        ClusterSerializer.SetupOf([ClusterMessageType.Of<Asked>("asked/1")])));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public void A_message_comes_as_it_was_sent_by_its_manifest()
    {
        var serializer = Assert.IsType<ClusterSerializer>(_system.Serialization.FindSerializerFor(new Asked("x")));
        Assert.Equal("asked/1", serializer.Manifest(new Asked("x")));
        Assert.Equal(new Asked("mail", 3), serializer.FromBinary(serializer.ToBinary(new Asked("mail", 3)), "asked/1"));
    }

    [Fact]
    public void A_field_of_a_newer_version_is_ignored_and_one_that_an_older_lacks_has_its_default()
    {
        var serializer = _system.Serialization.FindSerializerFor(new Asked("x")) as ClusterSerializer;
        var newer = """{"vm":"mail","colour":{"of":["it"]}}"""u8.ToArray();
        Assert.Equal(new Asked("mail", 1), serializer!.FromBinary(newer, "asked/1"));
    }

    [Theory]
    [InlineData("asked/2", "{}", "this version knows no message asked/2")]
    [InlineData("asked/1", "null", "an empty asked/1")]
    [InlineData("asked/1", "[", "asked/1: ")]
    public void An_unreadable_message_is_a_serialization_error(string manifest, string json, string why)
    {
        var serializer = _system.Serialization.FindSerializerFor(new Asked("x")) as ClusterSerializer;
        var refusal = Assert.Throws<SerializationException>(() => serializer!.FromBinary(Encoding.UTF8.GetBytes(json), manifest));
        Assert.StartsWith(why, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Else a record that somebody forgot to name would travel as Akka's own JSON, with the names of our types in it.</summary>
    [Fact]
    public void A_message_type_that_no_service_declares_is_not_sent() =>
        Assert.ThrowsAny<Exception>(() => _system.Serialization.Serialize(new Forgotten("x")));

    [Theory]
    [InlineData(1, "", """{"$type":"System.Diagnostics.ProcessStartInfo, System.Diagnostics.Process"}""")]
    [InlineData(2, "System.Object", "")]
    [InlineData(3, "", "")]
    [InlineData(16, "STF", "")]
    [InlineData(22, "Akka.Dispatch.SysMsg.Recreate, Akka", "")]
    public void A_peer_cannot_name_a_type_to_be_created(int serializer, string manifest, string content) => Assert.Contains(
        "members do not exchange",
        Record.Exception(() => _system.Serialization.Deserialize(Encoding.UTF8.GetBytes(content), serializer, manifest))?.Message);

    public sealed record Asked(string Vm, int Times = 1);

    public sealed record Forgotten(string Vm);
}
