namespace ActorHa.Core;

/// <summary>The phase of a VM (docs/internals/architecture.md, "Life of a VM").</summary>
public enum VmPhase
{
    /// <summary>It should run, but lacks a host, memory, or the proof that its last host is off.</summary>
    Waiting,

    /// <summary>An operator has stopped it.</summary>
    Stopped,

    /// <summary>A host owns it, and has no permission to start it yet, or none any more after a failure.</summary>
    Assigned,

    /// <summary>Its host has committed an entry for this start.</summary>
    Starting,

    /// <summary>It runs.</summary>
    Active,

    /// <summary>Its host is stopping it, in order to release it.</summary>
    Stopping,
}
