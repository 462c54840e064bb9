using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

/// <summary>Programs read <c>--json</c> and the HTTP interface, so a released field stays.</summary>
public sealed class ReleasedJsonTests
{
    /// <summary>The file has what <see cref="Fields"/> gave at commit d66aaedb. A type that is renamed is renamed there too.</summary>
    [Fact]
    public void Every_field_of_the_last_release_is_still_written()
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "released-json.txt")).Select(line => line.Split(' '));
        var released = lines.SelectMany(words => words[1..].Select(field => $"{words[0]}.{field}")).ToList();

        Assert.Contains("VmDto.state", released);
        Assert.Empty(released.Except(Fields()));
    }

    private static IEnumerable<string> Fields()
    {
        var options = new JsonSerializerOptions(ApiContract.Json) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
        return
            from type in typeof(StatusDto).Assembly.GetExportedTypes()
            where type.Name.EndsWith("Dto", StringComparison.Ordinal) || type.Name.EndsWith("Command", StringComparison.Ordinal)
            from field in options.GetTypeInfo(type).Properties
            where field.Get is not null
            select $"{type.Name}.{field.Name}";
    }
}
