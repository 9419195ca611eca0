using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands that show what the statements of a database cost, and how large its tables are.</summary>
internal static class StatisticsCommands
{
    private const int ShownByDefault = 20;

    /// <summary>Creates <c>geo statements</c>.</summary>
    public static Command Statements(CommandFactory cli)
    {
        var database = cli.Database();
        var by = CommandFactory.Choice(
            "--by", "the order; by default time", "time", "calls", "errors", "rows-read", "retries", "round-trips");
        var limit = CommandFactory.Number("--limit", $"the number of statements in the table; by default {ShownByDefault}");
        var reset = new Option<bool>("--reset") { Description = "discard the figures, and the evidence for advice" };
        return cli.New("statements", "list the statements of SQL with their time, rows and round trips", session =>
        {
            var (path, order, count) = (RestPath.Of("databases", session.Get(database), "statements"), session.Get(by), session.Get(limit));
            if ((session.Get(reset) || session.IsJson) && (order is not null || count is not null))
            {
                throw CommandFailedException.Usage("--by and --limit are for the table, so they exclude --reset and -o json");
            }

            return session.Get(reset)
                ? AnswerAsync(session, RestRequest.Delete(path), (_, _) => session.WriteMessage("The figures were discarded."))
                : AnswerAsync(session, RestRequest.Get(path), (output, root) => PrintStatements(output, root, order, count));
        }, database, by, limit, reset);
    }

    /// <summary>Creates <c>geo advice</c>.</summary>
    public static Command Advice(CommandFactory cli)
    {
        var database = cli.Database();
        return cli.New("advice", "list changes of tables that would have saved round trips or reads", session => AnswerAsync(
            session, RestRequest.Get(RestPath.Of("databases", session.Get(database), "advice")), PrintAdvice), database);
    }

    /// <summary>Creates <c>geo sizes</c>.</summary>
    public static Command Sizes(CommandFactory cli)
    {
        var database = cli.Database();
        return cli.New("sizes", "list the approximate sizes of tables and indexes", session => AnswerAsync(
            session, RestRequest.Get(RestPath.Of("databases", session.Get(database), "sizes")), PrintSizes), database);
    }

    private static async Task AnswerAsync(CliSession session, RestRequest request, Action<TextWriter, JsonElement> print)
    {
        var missing = (await session.AnswerAsync(request, print))?.Json.Items("missing") ?? [];
        foreach (var region in missing.GroupBy(static node => node.Text("region"), static node => node.Text("node")))
        {
            session.WriteMessage($"No answer from {AmountText.Some(region)} in {region.Key}.");
        }
    }

    private static void PrintStatements(TextWriter output, JsonElement root, string? order, int? count)
    {
        // The answer is in the order of time, which a stable sort by nothing keeps.
        var member = order switch { "rows-read" => "rowsRead", "round-trips" => "roundTrips", null or "time" => "", _ => order };
        TextTable.WriteItems(output, root.Items("statements").OrderByDescending(one => one.Number(member)).Take(count ?? ShownByDefault),
        [
            new("total ms", static one => Fixed(one.Number("totalMs"))), new("mean ms", static one => Fixed(one.Number("meanMs"))),
            "calls", "errors", "rows", new("rows read", "rowsRead"), "retries",
            new("round trips per call", static one => string.Join(", ", one.Items("regions").Select(static region =>
                $"{region.Text("region")} {Fixed(region.Number("roundTrips") / region.Number("calls"))}"))),
            new("statement", "text"),
        ]);
    }

    // The output is a script that makes the changes.
    private static void PrintAdvice(TextWriter output, JsonElement root)
    {
        if (!root.Items("advice").Any())
        {
            output.WriteLine($"-- No advice from the work of the last {AmountText.Age(root.Number("periodSeconds") ?? 0)}.");
        }

        foreach (var advice in root.Items("advice"))
        {
            var saving = advice.Number("savedRoundTrips") > 0
                ? $"{advice.Text("savedRoundTrips")} round trips between regions"
                : $"{advice.Text("savedRowsRead")} reads of rows";
            output.WriteLine($"-- {advice.Text("reason")}");
            output.WriteLine($"-- This would have saved {(advice.Text("kind") == "follows" ? "up to" : "about")} {saving}:");

            // SQL has no escapes in a quoted name, so its line breaks must stay.
            output.WriteLine($"{string.Join('\n', advice.Name("statement").Split('\n').Select(static line => PrintableText.Of(line)))};");
        }
    }

    private static void PrintSizes(TextWriter output, JsonElement root) => TextTable.WriteItems(output, root.Items("tables"),
    [
        new("table", "name"), new("total", static table => Bytes(table, "totalBytes")),
        new("rows", static table => Bytes(table, "rowBytes")),
        new("indexes", static table =>
            string.Join(", ", table.Items("indexes").Select(static index => $"{index.Text("name")} {Bytes(index, "bytes")}"))),
    ]);

    private static string Bytes(JsonElement item, string member) => item.Number(member) is { } bytes ? AmountText.Bytes((long)bytes) : "-";

    private static string Fixed(double? number) => string.Create(CultureInfo.InvariantCulture, $"{number:F1}");
}
