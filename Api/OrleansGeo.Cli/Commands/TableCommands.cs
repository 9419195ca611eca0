using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for tables and their indexes.</summary>
internal static class TableCommands
{
    /// <summary>Creates <c>geo table</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var (database, shown, dropped) = (cli.Database(), cli.Table(), cli.Table());
        return CommandFactory.Group("table", "tables and their indexes",
        [
            cli.New("list", "list the tables of a database", session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("databases", session.Get(database), "tables")),
                PrintList), database),
            cli.New("show", "show the columns, indexes and locality of a table", session => session.AnswerAsync(
                RestRequest.Get(session.Get(shown).Path()), Print), shown),
            Create(cli),
            Change(cli),
            cli.New("drop", "drop a table; 'geo table undrop' can bring it back for a time", session => session.AnswerAsync(
                RestRequest.Delete(session.Get(dropped).Path()), $"{session.Get(dropped)} was dropped."), dropped),
            .. DroppedTableCommands.Make(cli),
            .. AlterationCommands.Make(cli),
            ExpiryCommands.Expiry(cli),
            KeepVersionsCommand.Make(cli),
            ExpiryCommands.DeleteRows(cli),
            AddIndex(cli),
            OnIndex(cli, "drop-index", "drop an index of a table", RestRequest.Delete),
            OnIndex(
                cli, "verify-index", "compare all entries of an index with the rows", static path => RestRequest.Post($"{path}/verify")),
            BackupCommands.CopyTable(cli),
        ]);
    }

    private static Command Create(CommandFactory cli)
    {
        var (table, placement, expiry) = (cli.Table(), new PlacementOptions(), new ExpiryOptions("--expire-"));
        var columns = new Argument<string[]>("COLUMN") { Description = $"a column as {ColumnText.Form}", Arity = ArgumentArity.OneOrMore };
        var key = List("--key", "the key columns, separated by commas; by default the first column", "COLUMNS");
        var kept = KeepVersionsCommand.Option();
        return cli.New("create", "create a table", session =>
        {
            var (name, all) = (session.Get(table), session.Get(columns));
            var json = JsonText.Object(
            [
                ("name", name.Table), ("primaryKey", JsonText.Optional(session.Get(key)) ?? [ColumnText.NameOf(all[0])]),
                ("columns", Array.ConvertAll(all, ColumnText.ToJson)), ("expiry", expiry.RuleOf(session)), .. placement.MembersOf(session),
                ("keepVersions", KeepVersionsCommand.JsonOf(session.Get(kept))),
            ]);
            return session.CreateAsync(
                RestRequest.Post(RestPath.Of("databases", name.Database, "tables"), json), Print);
        }, [table, columns, key, .. placement.All, .. expiry.All, kept]);
    }

    private static Command Change(CommandFactory cli)
    {
        var (table, placement, wait) = (cli.Table(), new PlacementOptions(), OperationCommands.Wait());
        var columns = CommandFactory.Value<string[]>(
            "--add-column", "COLUMN", $"add a column, given as {ColumnText.Form}; can be given several times");
        return cli.New("change", "add columns to a table, or change where its rows live", session =>
        {
            var added = Array.ConvertAll(session.Get(columns) ?? [], ColumnText.ToJson);
            var json = JsonText.Object([("addColumns", JsonText.Optional(added)), .. placement.MembersOf(session)]);
            var change = RestRequest.Patch(session.Get(table).Path(), json);
            return added.Length > 0
                ? session.AnswerAsync(change, Print)
                : OperationCommands.BeginAsync(session, change, wait);
        }, [table, columns, .. placement.All, wait]);
    }

    private static Command AddIndex(CommandFactory cli)
    {
        var (table, wait) = (cli.Table(), OperationCommands.Wait());
        var name = new Argument<string>("NAME") { Description = "name of the new index" };
        var columns = new Argument<string[]>("COLUMN")
        {
            Description = "the columns of the index, in order; 'lower(COLUMN)' ignores letter case",
            Arity = ArgumentArity.OneOrMore,
        };
        var unique = new Option<bool>("--unique") { Description = "refuse rows with the same values, in all regions" };
        var storing = List("--storing", "further columns that scans by the index can return without reading the rows", "COLUMNS");
        return cli.New("add-index", "add an index to a table, which stays in use", session =>
        {
            var json = JsonText.Object(
                ("name", session.Get(name)), ("columns", session.Get(columns)), ("storing", JsonText.Optional(session.Get(storing))),
                ("unique", session.Get(unique) ? true : null));
            return OperationCommands.BeginAsync(session, RestRequest.Post(session.Get(table).Path("indexes"), json), wait);
        }, table, name, columns, unique, storing, wait);
    }

    private static Command OnIndex(CommandFactory cli, string verb, string description, Func<string, RestRequest> request)
    {
        var (table, wait) = (cli.Table(), OperationCommands.Wait());
        var name = new Argument<string>("NAME") { Description = "name of the index" };
        return cli.New(verb, description, session => OperationCommands.BeginAsync(
            session, request(session.Get(table).Path("indexes", session.Get(name))), wait), table, name, wait);
    }

    private static void PrintList(TextWriter output, JsonElement root) => TextTable.WriteItems(output, root.Items("tables"),
    [
        "name", new("key", "primaryKey"), new("locality", PlacementOptions.Describe), new("survive", "effectiveSurvive"),
        new("home", "homeRegion"),
        new("indexes", static table => string.Join(", ", table.Items("indexes").Select(static index => index.Text("name")))),
    ]);

    /// <summary>Prints a table with its columns and indexes.</summary>
    public static void Print(TextWriter output, JsonElement table)
    {
        TextTable.WriteGivenPairs(output,
        [
            ("table", $"{table.Text("database")}.{table.Text("name")}"), ("key", table.Text("primaryKey")),
            ("locality", PlacementOptions.Describe(table)), ("home", table.Text("homeRegion")), ("survive", table.Text("effectiveSurvive")),
            ("failover", table.Text("failover")), ("former names", table.Text("formerNames")),
            ("rows expire", ExpiryOptions.Describe(table)), ("keep versions", KeepVersionsCommand.Describe(table)),
        ]);
        TextTable.AppendItems(output, table.Items("columns"),
        [
            new("column", static column => WithFormer(column, "name", "formerNames")),
            new("type", static column => WithFormer(column, "type", "formerType")), TextColumn.YesOrNo("null", "nullable"), "default",
        ]);
        TextTable.AppendItems(
            output, table.Items("indexes"), [new("index", "name"), "columns", TextColumn.YesOrNo("unique", "unique"), "storing", "state"]);
    }

    private static string WithFormer(JsonElement column, string member, string former) =>
        column.Text(former) is { Length: > 0 } earlier ? $"{column.Text(member)} (formerly {earlier})" : column.Text(member);

    /// <summary>Creates an option whose value is a list, separated by commas.</summary>
    internal static Option<string[]?> List(string name, string description, string help) => new(name)
    {
        Description = description,
        HelpName = help,
        CustomParser = static result => QuotedNames.ReadList(result.Tokens[0].Value),
    };
}
