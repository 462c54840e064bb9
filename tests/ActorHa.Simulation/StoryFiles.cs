namespace ActorHa.Simulation;

/// <summary>Where the written stories are.</summary>
public static class StoryFiles
{
    /// <summary>The folder of the stories that need the commands of the reference sites.</summary>
    public static string OnReferenceSites(string repository) =>
        Path.Combine(repository, "tests", "ActorHa.Simulation", "Reference", "stories");

    /// <summary>The file of a scenario, or of a story on a reference site.</summary>
    public static string Find(string repository, string name)
    {
        string[] folders = [Path.Combine(repository, "tests", "ActorHa.Scenarios", "stories"), OnReferenceSites(repository)];
        return folders.SelectMany(folder => Directory.GetFiles(folder, $"{name}.scenario", SearchOption.AllDirectories)).Single();
    }
}
