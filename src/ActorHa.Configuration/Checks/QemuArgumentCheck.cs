using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Finds mistakes from copying a QEMU command line. QEMU would refuse to start, perhaps not until a failover.</summary>
internal static partial class QemuArgumentCheck
{
    /// <summary>Warns of the program's name among the arguments, and of an option and its value in one string.</summary>
    public static void Look(Section section, ConfigWarnings doubts)
    {
        var before = "";
        foreach (var argument in QemuArgumentParser.ArgumentsOf(section))
        {
            if (before.Length == 0 && IsProgram(argument.Text))
                doubts.Warn(argument.Origin, section.PathOf("definition"), argument.Text, "only the program's arguments",
                    "the driver names the program, and QEMU would take this for a disk");
            // The command line of a guest's kernel may look like options.
            else if (before != "-append" && OptionWithValue().IsMatch(argument.Text))
                doubts.Warn(argument.Origin, section.PathOf("definition"), argument.Describe(),
                    "the option and its value as separate strings",
                    "QEMU knows no option of that name, and does not start");
            before = argument.Text;
        }
    }

    /// <summary>Whether an argument is QEMU itself.</summary>
    public static bool IsProgram(string argument) => Program().IsMatch(argument);

    [GeneratedRegex(@"^(\S*/)?(qemu-system-\S+|qemu-kvm|kvm)\z")]
    private static partial Regex Program();

    [GeneratedRegex(@"^--?[A-Za-z][A-Za-z0-9_-]*\s+\S")]
    private static partial Regex OptionWithValue();
}
