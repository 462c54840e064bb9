using ActorHa.Hooks;

namespace ActorHa.Setup.Services;

/// <summary>The layout of the witness's image, as ops/container/make-root creates it.</summary>
public static class WitnessContainer
{
    /// <summary>Where the volume is mounted. A member's usual folders are links into it.</summary>
    public const string Volume = "/data";

    /// <summary>The socket on which <c>actorha witness run</c> takes a <see cref="ServiceRequest"/>.</summary>
    public const string ControlSocket = "/run/actorha/services.sock";

    /// <summary>The variable with the token for the first start. With <c>_FILE</c> at its end, it names a file instead.</summary>
    public const string TokenVariable = "ACTORHA_TOKEN";

    /// <summary>A file that only the image has.</summary>
    public const string Marker = "/etc/actorha-container";

    /// <summary>The etcd of the image. It works with members of the version before it.</summary>
    public const string EtcdVersion = "3.5";

    /// <summary>Whether this machine is such a container.</summary>
    public static bool IsThis(LocalMachine host) => File.Exists(host.At(Marker));

    /// <summary>The command that removes an earlier container, if there is one. Its volume stays.</summary>
    public const string RemoveCommand = "docker rm --force actorha-witness";

    /// <summary>The lines of the command that creates the container.</summary>
    public static IEnumerable<string> RunCommand(string token) =>
    [
        $@"docker run -d --name actorha-witness --restart always --network host -v actorha-witness:{Volume} \",
        $"  -e {TokenVariable}={token} localhost/actorha-witness:{Core.Readers.Today}",
    ];
}
