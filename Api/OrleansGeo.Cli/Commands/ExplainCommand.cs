using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that predicts what other commands would cost.</summary>
internal static class ExplainCommand
{
    /// <summary>Creates <c>geo explain</c>.</summary>
    public static Command Make(CommandFactory cli) => CommandFactory.Group(
        "explain", "predict which regions a command would wait for, without executing it: write 'explain' before the command",
        RowCommands.Make(cli, explains: true), ScanCommand.Make(cli, explains: true),
        TransactionCommand.Make(cli, explains: true));

    /// <summary>Sends the request for an explanation, and prints the answer.</summary>
    public static Task RunAsync(CliSession session, RestRequest explain) =>
        session.AnswerAsync(explain, Print);

    private static void Print(TextWriter output, JsonElement explained)
    {
        TextTable.WriteGivenPairs(output,
        [
            ("what", explained.Text("what")), ("from", $"{explained.Text("node")} in {explained.Text("region")}"),
            ("round trips", explained.Text("roundTrips")), ("time", explained.Has("ms") ? $"{Millis(explained)} ms" : "not measured yet"),
            ("why", explained.Text("why")), ("refused", explained.Text("obstacle")),
        ]);
        TextTable.AppendItems(
            output, explained.Items("steps"),
            [new("step", "what"), "range", "from", "to", new("round trips", "roundTrips"), new("ms", Millis)]);
    }

    private static string Millis(JsonElement item) => item.Has("ms") ? $"{item.GetProperty("ms").GetDouble():0.#}" : "?";
}
