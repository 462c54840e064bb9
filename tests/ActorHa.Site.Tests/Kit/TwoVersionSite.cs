using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>A site whose members each run today's agent or that of the last release.</summary>
public abstract class TwoVersionSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    /// <summary>The command that starts today's agent.</summary>
    protected virtual string TodaysCommand => $"dotnet '{Agent}'";

    protected override string? Missing => ReleasedVersion.Missing;

    /// <summary>Sets the version of the member's next agent. Returns false if it had that already.</summary>
    public bool Install(string member, bool isReleased)
    {
        var program = isReleased ? $"'{ReleasedVersion.Agent}'" : TodaysCommand;
        var script = $"exec {program} \"$@\"\n";
        var file = ScriptOf(member);
        if (File.Exists(file) && File.ReadAllText(file) == script) return false;
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, script);
        return true;
    }

    /// <summary>Whether that member has the last release when the site is built.</summary>
    protected abstract bool BeginsReleased(string member);

    protected override SiteDescription Describe(SiteDescription site)
    {
        foreach (var member in site.Members) Install(member.Name, BeginsReleased(member.Name));
        return site with { AgentCommand = $"sh {ScriptOf("{host}")} --config {{etc}}/actorha.conf" };
    }

    private string ScriptOf(string member) => Path.Combine(Paths.Dir, "agents", $"{member}.sh");
}

/// <summary>As <see cref="SiteFactAttribute"/>, where the last release is at hand.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TwoVersionFactAttribute : FactAttribute
{
    public TwoVersionFactAttribute() => Skip = ReleasedVersion.Missing;
}

/// <summary>As <see cref="TwoVersionFactAttribute"/>, with data.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TwoVersionTheoryAttribute : TheoryAttribute
{
    public TwoVersionTheoryAttribute() => Skip = ReleasedVersion.Missing;
}
