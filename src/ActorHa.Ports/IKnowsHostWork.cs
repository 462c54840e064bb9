namespace ActorHa.Ports;

/// <summary>A driver that knows what a reboot of this host would disturb, apart from its guests. Its calls block, and only read.</summary>
public interface IKnowsHostWork
{
    /// <summary>Describes a backup job that is running here, whichever guest it has reached; null = none.</summary>
    /// <exception cref="IOException">That is not known.</exception>
    string? RunningBackup();

    /// <summary>Why storage that this host serves may not do without it now; null = it can, or there is none.</summary>
    string? WhyStorageNeedsHost();
}
