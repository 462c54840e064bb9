using ActorHa.Testing;

namespace ActorHa.Agent.Tests.History;

/// <summary>A test with a real PostgreSQL: skipped where its programs are missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute() =>
        Skip = PostgresServer.Programs is null ? "needs PostgreSQL's initdb (ops/test installs what is missing)" : null;
}

/// <summary>
/// A server of the test's own, in a temporary folder, reached by a socket there. It refuses to run as root: then it is nobody's.
/// </summary>
internal sealed class PostgresServer : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorha-pg-").FullName;

    public PostgresServer()
    {
        if (IsRoot) Tool.Run("chown", "nobody", _folder);
        Run("initdb", "-D", Data, "-U", "actorha", "--auth=trust", "--no-sync", "-E", "UTF8", "--locale=C");
    }

    /// <summary>Where Debian has them, newest first, or where PATH leads.</summary>
    public static string? Programs { get; } = new[] { "/usr/lib/postgresql" }.Where(Directory.Exists).SelectMany(Directory.GetDirectories)
        .OrderByDescending(d => int.TryParse(Path.GetFileName(d), out var version) ? version : 0).Select(d => Path.Combine(d, "bin"))
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator))
        .FirstOrDefault(d => File.Exists(Path.Combine(d, "initdb")));

    /// <summary>How it is reached.</summary>
    public string Connection => $"Host={_folder}; Database=postgres; Username=actorha";

    private static bool IsRoot => Environment.UserName == "root";

    private string Data => Path.Combine(_folder, "data");

    public void Start()
    {
        var settings = $"-c listen_addresses='' -k {_folder} -c fsync=off";
        Run("pg_ctl", "-D", Data, "-w", "-l", Path.Combine(_folder, "log"), "-o", settings, "start");
    }

    /// <summary>As if its power were lost.</summary>
    public void Stop() => Run("pg_ctl", "-D", Data, "-w", "-m", "immediate", "stop");

    public void Dispose()
    {
        if (File.Exists(Path.Combine(Data, "postmaster.pid"))) Stop();
        Directory.Delete(_folder, recursive: true);
    }

    private static void Run(string program, params string[] words)
    {
        var path = Path.Combine(Programs!, program);
        if (IsRoot) Tool.Run("runuser", ["-u", "nobody", "--", path, .. words]);
        else Tool.Run(path, words);
    }
}
