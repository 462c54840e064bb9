namespace ActorHa.Drivers.Hypervisors;

/// <summary>Finds installed programs.</summary>
internal static class ProgramLocator
{
    /// <summary>Searches PATH and the system's usual directories. Returns null if the program is not installed.</summary>
    internal static string? OnPath(string program) => Path.IsPathRooted(program)
        ? File.Exists(program) ? program : null
        : $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/usr/bin:/sbin:/bin".Split(':')
            .Where(d => d.Length > 0).Select(d => Path.Combine(d, program)).FirstOrDefault(File.Exists);
}
