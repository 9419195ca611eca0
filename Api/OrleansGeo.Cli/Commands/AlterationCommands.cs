using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;

namespace OrleansGeo.Cli.Commands;

/// <summary>The commands of <c>geo table</c> that change columns and names.</summary>
internal static class AlterationCommands
{
    /// <summary>Creates the commands.</summary>
    public static IEnumerable<Command> Make(CommandFactory cli) =>
    [
        ChangeColumn(cli),
        WithName(cli, "drop-column", "drop a column", "COLUMN", "name of the column", static (table, column) =>
            RestRequest.Delete(table.Path("columns", column))),
        WithName(cli, "rename", "rename a table; the former name stays usable", "NAME", "the new name", static (table, name) =>
            RestRequest.Post(table.Path("rename"), JsonText.Object(("name", name)))),
        WithName(cli, "drop-former-name", "remove a former name of a table", "NAME", "the former name", static (table, name) =>
            RestRequest.Delete(table.Path("former-names", name))),
        WithName(cli, "drop-former-column-name", "remove a former name of a column", "NAME", "the former name", static (table, name) =>
            RestRequest.Delete(table.Path("former-column-names", name))),
        WithName(
            cli, "drop-former-type", "return all values of a widened column in its new type", "COLUMN", "name of the column",
            static (table, column) => RestRequest.Delete(table.Path("columns", column, "former-type"))),
    ];

    private static Command WithName(
        CommandFactory cli, string verb, string description, string argument, string help, Func<TableName, string, RestRequest> request)
    {
        var (table, name) = (cli.Table(), new Argument<string>(argument) { Description = help });
        return cli.New(verb, description, session => session.AnswerAsync(
            request(session.Get(table), session.Get(name)), TableCommands.Print), table, name);
    }

    private static Command ChangeColumn(CommandFactory cli)
    {
        var (table, wait) = (cli.Table(), OperationCommands.Wait());
        var column = new Argument<string>("COLUMN") { Description = "name of the column" };
        var name = CommandFactory.Text("--name", "NAME", "the new name; the former one stays usable");
        var type = CommandFactory.Text("--type", "TYPE", "the wider type: decimal for an int64 column");
        var value = CommandFactory.Text("--default", "VALUE", "the default for later writes");
        var none = new Option<bool>("--no-default") { Description = "remove the default" };
        var nullable = new Option<bool>("--nullable") { Description = "allow nulls" };
        var required = new Option<bool>("--required") { Description = "forbid nulls; an operation checks all rows" };
        return cli.New("change-column", "rename or widen a column, change its default, or allow or forbid nulls", async session =>
        {
            bool[] given =
            [
                session.Get(name) is not null, session.Get(type) is not null, session.Get(value) is not null, session.Get(none),
                session.Get(nullable), session.Get(required),
            ];
            if (given.Count(static one => one) != 1)
            {
                throw CommandFailedException.Usage("give exactly one of --name, --type, --default, --no-default, --nullable, --required");
            }

            var chosen = session.Get(none) ? Datum.Null : (Datum?)null;
            if (session.Get(value) is { } text)
            {
                chosen = await DefaultAsync(session, session.Get(table), session.Get(column), text);
            }

            var json = JsonText.Object(
                ("name", session.Get(name)), ("type", session.Get(type)), ("default", chosen),
                ("nullable", session.Get(nullable) || session.Get(required) ? session.Get(nullable) : null));
            var change = RestRequest.Patch(session.Get(table).Path("columns", session.Get(column)), json);
            if (session.Get(required))
            {
                await OperationCommands.BeginAsync(session, change, wait);
            }
            else
            {
                await session.AnswerAsync(change, TableCommands.Print);
            }
        }, table, column, name, type, value, none, nullable, required, wait);
    }

    // The JSON of a value depends on the type of its column. The node reports a column that does not exist.
    private static async Task<Datum> DefaultAsync(CliSession session, TableName table, string column, string text)
    {
        var found = await session.SendAsync(RestRequest.Get(table.Path()));
        var type = found.Json.Items("columns").Where(one => one.Name("name") == column)
            .Select(static one => ColumnText.TypeOf(one.Text("type"))).FirstOrDefault();
        return ColumnText.DefaultOf(column, type ?? DatumType.String, text);
    }
}
