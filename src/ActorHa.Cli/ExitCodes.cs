namespace ActorHa.Cli;

/// <summary>What the exit code says, for scripts. Also in --help and in docs/operate.md.</summary>
public static class ExitCodes
{
    /// <summary>Done, or well.</summary>
    public const int Ok = 0;

    /// <summary>The cluster refused, the drill failed, or a hook could not be set; the reason was printed.</summary>
    public const int Refused = 1;

    /// <summary>Bad usage, a bad file, or the operator did not say yes.</summary>
    public const int Bad = 2;

    /// <summary>The agent does not answer. A command may or may not have been taken.</summary>
    public const int NoAnswer = 3;

    /// <summary>status, protection and hook status: something needs a person; what, the commands' own pages say.</summary>
    public const int NotWell = 4;

    /// <summary>For --help.</summary>
    public const string Help = """
        Exit codes:
          0  done, or well
          1  refused by the cluster, a drill failed, or a hook could not be set; the reason is printed
          2  bad usage, a bad file, or not confirmed by the operator
          3  the agent does not answer, or the output cannot be written; a command may have been taken all the same
          4  status: not quorate, not configured, a host not protected or not admitted, a wanted VM down, maintenance,
             or no tolerance left;
             protection: a host is not protected; hook status: a hypervisor does not ask
        """;
}
