using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>The exit codes of the process.</summary>
internal static class ExitCodes
{
    public const int Done = 0;

    /// <summary>The node stopped itself, or could not start. Starting it again may help.</summary>
    public const int Failed = 1;

    /// <summary>The settings are invalid. Starting the process again with the same settings does not help.</summary>
    public const int Usage = 2;

    /// <summary>Runs a command and returns its exit code. Prints the message if the command is refused.</summary>
    public static async Task<int> OfAsync(Func<Task> command)
    {
        try
        {
            await command();
            return Done;
        }
        catch (NodeRefusedException refused)
        {
            await Console.Error.WriteLineAsync(LinesOf(refused));
            return Usage;
        }
    }

    /// <summary>Formats the message for printing, with the program's name before each line.</summary>
    public static string LinesOf(NodeRefusedException refused) =>
        "geo-silo: " + refused.Message.ReplaceLineEndings(Environment.NewLine + "geo-silo: ");
}

/// <summary>The process cannot start with its settings. The message is for the user and has one line per problem.</summary>
internal sealed class SiloRefusedException(params IEnumerable<string> wrong) : NodeRefusedException(wrong)
{
    /// <summary>Refuses if there is a problem.</summary>
    public static void ThrowIfAny(IEnumerable<string> wrong)
    {
        if (wrong.ToArray() is [_, ..] found)
        {
            throw new SiloRefusedException(found);
        }
    }
}
