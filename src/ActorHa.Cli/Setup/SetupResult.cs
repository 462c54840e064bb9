using System.Text.Json.Serialization;

namespace ActorHa.Cli.Setup;

/// <summary>What <c>init --json</c> and <c>join --json</c> print.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Member">This machine's name in it.</param>
/// <param name="Changed">False if the command found nothing to do.</param>
internal sealed record SetupResult(string Cluster, string Member, bool Changed)
{
    /// <summary>One for each member that has not joined.</summary>
    public IReadOnlyList<IssuedToken> Tokens { get; init; } = [];

    /// <summary>Only the run of <c>init</c> that has made the password knows it.</summary>
    public string? DashboardPassword { get; init; }
}

/// <summary>A token, and the member that may join with it.</summary>
internal sealed record IssuedToken(string Member, string Address, bool IsWitness, string Token);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(SetupResult))]
internal sealed partial class SetupJson : JsonSerializerContext;
