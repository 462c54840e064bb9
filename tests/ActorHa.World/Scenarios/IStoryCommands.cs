namespace ActorHa.World;

/// <summary>The commands of stories that need more than the world, such as the simulator's sites and its catalogue of faults.</summary>
public interface IStoryCommands
{
    /// <summary>The world for a line that begins with <c>site</c>. It has no power yet.</summary>
    WorldModel CreateWorld(ScenarioLine site);

    /// <summary>Sets that site up, and starts its guests.</summary>
    void Boot(WorldModel world, ScenarioLine site);

    /// <summary>Executes a command; false if it is about something else.</summary>
    bool Do(WorldModel world, ScenarioLine line);
}
