using System.Globalization;
using System.Text;
using System.Text.Json;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Sql;

/// <summary>Sends statements, and prints their results or the place of their error.</summary>
internal sealed class SqlClient(CliSession session, string database, string[] parameters, string? consistency)
{
    private const int ContextChars = 60;
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    public string Database => database;

    /// <summary>Sends the statements of a text as one request.</summary>
    /// <exception cref="CommandFailedException">A statement failed.</exception>
    public async Task RunAsync(string sql)
    {
        var body = JsonText.Object(("sql", sql), ("parameters", JsonText.Optional(parameters)));
        var post = RestRequest.Post(RestPath.Of("databases", database, "sql"), body) with { IsReadOnly = true };
        var request = post.With("Geo-Consistency", consistency).Within(s_timeout);
        if (session.PrintsCurl(request))
        {
            return;
        }

        var reply = await session.AttemptAsync(request);
        if (reply.Problem is { Code: "sql-error" } problem && reply.Json.GetProperty("facts") is var facts)
        {
            var place = int.TryParse(facts.Text(SqlFacts.Position), CultureInfo.InvariantCulture, out var at) ? PlaceOf(sql, at) : "";
            throw new CommandFailedException(
                ExitCodes.Failed, $"{PrintableText.Of(problem.Detail ?? "")} (SQLSTATE {facts.Text(SqlFacts.State)}){place}");
        }

        session.Show(Failures.Check(reply), Print);
    }

    // The line of the error, and a mark below its character.
    private static string PlaceOf(string sql, int position)
    {
        var offset = sql.EnumerateRunes().Take(position - 1).Sum(static rune => rune.Utf16SequenceLength);
        var (before, after) = (sql[..offset].Split('\n'), sql[offset..].Split('\n')[0].TrimEnd());
        var head = $"line {before.Length}: {Shown(before[^1].EnumerateRunes().TakeLast(ContextChars))}";
        return $"\n{head}{Shown(after.EnumerateRunes().Take(ContextChars))}\n{new string(' ', head.Length)}^";

        static string Shown(IEnumerable<Rune> runes) => PrintableText.Of(string.Concat(runes).Replace('\t', ' '));
    }

    private static void Print(TextWriter output, JsonElement root)
    {
        foreach (var (position, result) in root.Items("results").Index())
        {
            var table = new TextTable([.. result.Items("columns").Select(static column => column.Text("name"))]);
            foreach (var row in result.Items("rows"))
            {
                table.Add([.. row.EnumerateArray().Select(TextOf)]);
            }

            output.Write(position > 0 ? output.NewLine : "");
            table.WriteTo(output);
        }

        static string TextOf(JsonElement value) =>
            value.ValueKind == JsonValueKind.String ? Cell.Of(value) : PrintableText.Of(value.GetRawText());
    }
}
