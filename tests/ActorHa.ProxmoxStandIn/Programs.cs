namespace ActorHa.ProxmoxStandIn;

/// <summary>Where programs lie.</summary>
internal static class Programs
{
    /// <summary>This very program.</summary>
    internal static string Self => typeof(Programs).Assembly.Location;

    /// <summary>The arguments for <see cref="DotNet"/> that run another program of this node.</summary>
    internal static string[] Own(string program, string[] words) => [Self, Environment.GetCommandLineArgs()[1], program, .. words];

    /// <summary>What runs it.</summary>
    internal static string DotNet
    {
        get
        {
            if (Path.GetFileName(Environment.ProcessPath) == "dotnet") return Environment.ProcessPath!;
            return Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? Find("dotnet");
        }
    }

    /// <summary>Writes an executable script.</summary>
    internal static void Write(string file, string text)
    {
        File.WriteAllText(file, text);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, (UnixFileMode)0b111_101_101);
    }

    /// <summary>A program on PATH.</summary>
    /// <exception cref="IOException">It is not there.</exception>
    internal static string Find(string name) =>
        $"{Environment.GetEnvironmentVariable("PATH")}:/usr/bin:/bin".Split(':').Where(d => d.Length > 0)
            .Select(d => Path.Combine(d, name)).FirstOrDefault(File.Exists) ?? throw new IOException($"{name} is not installed");
}
