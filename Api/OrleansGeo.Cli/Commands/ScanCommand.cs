using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that lists rows.</summary>
internal static class ScanCommand
{
    private const int RowsForPeople = 100;

    /// <summary>Creates <c>geo scan</c>, or the command that explains it.</summary>
    public static Command Make(CommandFactory cli, bool explains = false)
    {
        var (table, read) = (cli.Table(), new ReadOptions());
        var filters = Filters();
        var descending = new Option<bool>("--desc") { Description = "in descending order" };
        var limit = CommandFactory.Number("--limit", $"the most rows to list; {RowsForPeople} unless given");
        var all = new Option<bool>("--all") { Description = "list all rows, as they were at one time" };
        var transaction = OpenTransactionCommands.InTransaction();
        return cli.New("scan", "list rows in the order of their keys", async session =>
        {
            var isAll = session.Get(all);
            var name = session.Get(table);
            var parameters = filters.Select(filter => (filter.Name[2..], session.Get(filter)))
                .Append(("order", session.Get(descending) ? "desc" : null))
                .Append(("limit", isAll ? null : $"{session.Get(limit) ?? RowsForPeople}"))
                .ToArray();
            if (explains)
            {
                await ExplainCommand.RunAsync(session, Explain(name, RestPath.Query(parameters), read.Of(session)));
                return;
            }

            var path = session.Get(transaction) is { } id
                ? OpenTransactionCommands.PathOf(name.Database, id, "tables", name.Table, "rows")
                : name.Path("rows");
            var (page, isEmpty) = (default(string), true);
            do
            {
                var isFirst = isEmpty;
                var request = RestRequest.Get(RestPath.WithQuery(path, [.. parameters, ("page", page)]))
                    .With("Geo-Consistency", read.Of(session, transaction));
                var reply = await session.AnswerAsync(request, (output, root) => Print(output, root, isFirst));
                page = reply is not null && reply.Json.Has("next") ? reply.Json.Text("next") : null;
                isEmpty &= reply?.Json.Items("rows").Any() == false;
            }
            while (isAll && page is not null);

            if ((page is not null || isEmpty) && !session.IsJson)
            {
                session.WriteMessage(page is null ? "0 rows" : "There are more rows: --all lists them, --limit N lists more.");
            }
        }, [table, .. filters, descending, limit, all, .. read.All, .. explains ? [] : new[] { transaction }]);
    }

    /// <summary>Creates the options that choose rows and columns. Their names are those of the query parameters.</summary>
    public static Option<string?>[] Filters() =>
    [
        CommandFactory.Text("--prefix", "VALUES", "only rows whose key begins with these values, separated by commas"),
        CommandFactory.Text("--from", "VALUES", "the first key, inclusive"),
        CommandFactory.Text("--to", "VALUES", "the last key, exclusive"),
        CommandFactory.Text("--where", "CONDITIONS", "conditions, as in \"total>=50,(city='Oslo' or city is null)\""),
        CommandFactory.Text("--columns", "COLUMNS", "the columns to list, separated by commas"),
        CommandFactory.Text("--index", "INDEX", "scan by this index instead of the key"),
        CommandFactory.Text("--region", "REGION", "only rows whose home is this region, in a table that is regional by row"),
    ];

    private static RestRequest Explain(TableName name, string query, string? consistency) => RestRequest.Post(
        RestPath.Of("explain"),
        JsonText.Object(
            ("operation", "scan"), ("database", name.Database), ("table", name.Table), ("query", query), ("consistency", consistency)));

    private static void Print(TextWriter output, JsonElement page, bool isFirst)
    {
        var rows = page.Items("rows").Select(static item => item.GetProperty("row")).ToArray();
        if (rows.Length == 0)
        {
            return;
        }

        var table = new TextTable([.. rows[0].EnumerateObject().Select(static column => column.Name)]);
        foreach (var row in rows)
        {
            table.Add([.. row.EnumerateObject().Select(static column => Cell.Of(column.Value))]);
        }

        table.WriteTo(output, hasHeader: isFirst);
    }
}
