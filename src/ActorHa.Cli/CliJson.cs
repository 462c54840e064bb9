using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>The settings of <see cref="ApiContract.Json"/>, with generated code for the messages of <c>actorha status</c>.</summary>
public static class CliJson
{
    /// <summary>Uses no reflection, and knows only the messages of <c>actorha status</c>.</summary>
    public static JsonSerializerOptions Generated { get; } = new(ApiContract.Json) { TypeInfoResolver = StatusJsonContext.Default };

    /// <summary>Reads all other messages by reflection, where the program has it.</summary>
#if NATIVE_STATUS
    public static JsonSerializerOptions Default => Generated;
#else
    public static JsonSerializerOptions Default { get; } = new(ApiContract.Json)
    {
        TypeInfoResolver = JsonTypeInfoResolver.Combine(StatusJsonContext.Default, new DefaultJsonTypeInfoResolver()),
    };
#endif
}

/// <summary>Generated JSON metadata for the messages of the native program, including the types that they contain.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(StatusDto))]
[JsonSerializable(typeof(SiteDto))]
[JsonSerializable(typeof(ForecastDto))]
[JsonSerializable(typeof(ApiProblem))]
[JsonSerializable(typeof(FencePeerCommand))]
[JsonSerializable(typeof(CommandResult))]
internal sealed partial class StatusJsonContext : JsonSerializerContext;
