using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for backups, their schedules, and copies of tables.</summary>
internal static class BackupCommands
{
    // A node reads the location before it answers, which can take longer than a request to the cluster alone.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates <c>geo backup</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var location = Location();
        return CommandFactory.Group("backup", "backups, restores and schedules",
            Create(cli),
            cli.New("list", "list the backups in a location, newest first", session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("backups", session.Get(location))).Within(s_timeout),
                PrintBackups), location),
            OnBackup(
                cli, "verify", "read all files of a backup and compare their checksums", static path => RestRequest.Post($"{path}/verify")),
            Restore(cli),
            OnBackup(cli, "delete", "delete a backup", RestRequest.Delete),
            Schedules(cli));
    }

    /// <summary>Creates <c>geo table copy</c>.</summary>
    public static Command CopyTable(CommandFactory cli)
    {
        var (table, at, wait) = (cli.Table(), At(), OperationCommands.Wait());
        var name = new Argument<string>("NAME") { Description = "name of the new table, in the same database" };
        return cli.New("copy", "copy a table, as it was at a moment, into a new table", session =>
        {
            var json = JsonText.Object(("name", session.Get(name)), ("at", session.Get(at)));
            return BeginAsync(session, RestRequest.Post(session.Get(table).Path("copy"), json), wait);
        }, table, name, at, wait);
    }

    private static Command Create(CommandFactory cli)
    {
        var (database, backup, at, wait) = (cli.Database(), Backup(), At(), OperationCommands.Wait());
        var (tables, regions) = (Tables(), RegionLocations());
        var based = CommandFactory.Text("--base", "NAME", "write only the changes since this backup");
        return cli.New("create", "write a backup of a database as of one moment", session =>
        {
            var json = JsonText.Object(
                ("database", session.Get(database)), ("name", session.Get(backup)[1]), ("tables", Stored(session.Get(tables))),
                ("at", session.Get(at)), ("base", session.Get(based)), ("regionLocations", Pairs(session, regions)));
            return BeginAsync(session, RestRequest.Post(RestPath.Of("backups", session.Get(backup)[0]), json), wait);
        }, database, backup, tables, at, based, regions, wait);
    }

    private static Command Restore(CommandFactory cli)
    {
        var (backup, database, wait) = (Backup(), cli.Database(), OperationCommands.Wait());
        var tables = Several("--table", "restore only this table, optionally under a new name", "TABLE[=NAME]");
        var regions = Several("--region", "replace a region of the backup by another", "OLD=NEW");
        return cli.New("restore", "restore a backup as a new database, or as new tables of a database", session =>
        {
            var json = JsonText.Object(
                ("database", session.Get(database)), ("tables", Renamed(session.Get(tables))),
                ("regions", Pairs(session, regions)));
            return BeginAsync(session, RestRequest.Post(RestPath.Of(["backups", .. session.Get(backup), "restore"]), json), wait);
        }, backup, database, tables, regions, wait);
    }

    private static Command OnBackup(CommandFactory cli, string verb, string description, Func<string, RestRequest> request)
    {
        var (backup, wait) = (Backup(), OperationCommands.Wait());
        return cli.New(
            verb, description, session => BeginAsync(session, request(RestPath.Of(["backups", .. session.Get(backup)])), wait),
                backup, wait);
    }

    private static Command Schedules(CommandFactory cli)
    {
        var (name, dropped, database, location) = (Schedule(), Schedule(), cli.Database(), Location());
        var (tables, regions) = (Tables(), RegionLocations());
        var cron = new Option<string>("--cron") { Description = "when to run, in UTC, such as '30 2 * * *'", Required = true };
        var keep = CommandFactory.Number("--keep", "how many of the newest backups to keep");
        var fullEvery = CommandFactory.Number("--full-every", "of so many backups, one is full and the others are incremental (default 1)");
        keep.Required = true;
        return CommandFactory.Group("schedule", "schedules, which write backups and delete old ones",
            cli.New("set", "create or replace a schedule", session =>
            {
                var json = JsonText.Object(
                    ("cron", session.Get(cron)), ("database", session.Get(database)), ("location", session.Get(location)),
                    ("keep", session.Get(keep)), ("fullEvery", session.Get(fullEvery) ?? 1),
                    ("tables", Stored(session.Get(tables))), ("regionLocations", Pairs(session, regions)));
                return session.AnswerAsync(
                    RestRequest.Put(RestPath.Of("backup-schedules", session.Get(name)), json).Within(s_timeout),
                    static (output, root) => PrintSchedules(output, [root]));
            }, name, database, location, cron, keep, fullEvery, tables, regions),
            cli.New("list", "list the schedules and their last results", static session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("backup-schedules")),
                static (output, root) => PrintSchedules(output, root.Items("schedules")))),
            cli.New("drop", "remove a schedule; its backups stay", session => session.AnswerAsync(
                RestRequest.Delete(RestPath.Of("backup-schedules", session.Get(dropped)))), dropped));
    }

    private static Task BeginAsync(CliSession session, RestRequest request, Option<bool> wait) =>
        OperationCommands.BeginAsync(session, request.Within(s_timeout), wait, "The operation has begun. To wait for its end");

    private static Argument<string> Location() => new("LOCATION") { Description = "name of a backup location of the nodes" };

    private static Argument<string> Schedule() => new("SCHEDULE") { Description = "name of the schedule" };

    private static Argument<string[]> Backup() => new("BACKUP")
    {
        Description = "the backup as LOCATION/NAME, such as local/monday",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = static result =>
        {
            var parts = result.Tokens[0].Value.Split('/');
            if (parts is not [[_, ..], [_, ..]])
            {
                result.AddError($"a backup has the form LOCATION/NAME, such as local/monday; '{result.Tokens[0].Value}' has not.");
            }

            return parts;
        },
    };

    private static Option<string?> At() => CommandFactory.Text("--at", "TIME", "the moment, as a version or an RFC 3339 time");

    private static Option<string[]> Tables() => Several("--table", "back up only this table", "TABLE");

    private static Option<string[]> RegionLocations() =>
        Several("--region-location", "write the rows of a region to another location", "REGION=LOCATION");

    private static Option<string[]> Several(string name, string description, string form) =>
        CommandFactory.Value<string[]>(name, form, $"{description}; can be given several times");

    private static JsonText? Pairs(CliSession session, Option<string[]> option)
    {
        return session.Get(option) is [_, ..] pairs ? JsonText.Object(Array.ConvertAll(pairs, Split)) : null;

        (string, object?) Split(string pair) => pair.Split('=', 2) switch
        {
            [var key, var value] => (key, value),
            _ => throw CommandFailedException.Usage($"{option.Name} must have the form {option.HelpName}, not '{pair}'"),
        };
    }

    private static string[]? Stored(string[]? tables) => tables is [_, ..] ? Array.ConvertAll(tables, TableName.StoredOf) : null;

    private static JsonText? Renamed(string[]? tables)
    {
        return tables is [_, ..] ? JsonText.Object(Array.ConvertAll(tables, Split)) : null;

        static (string, object?) Split(string pair) => QuotedNames.IndexOf(pair, '=') is >= 0 and var at
            ? (TableName.StoredOf(pair[..at]), TableName.StoredOf(pair[(at + 1)..]))
            : (TableName.StoredOf(pair), TableName.StoredOf(pair));
    }

    private static void PrintBackups(TextWriter output, JsonElement root) => TextTable.WriteItems(output, root.Items("backups"),
    [
        "name", "database", "time", new("state", static one => one.IsTrue("complete") ? "complete" : "incomplete"),
        "rows", "bytes", "needs",
    ]);

    private static void PrintSchedules(TextWriter output, IEnumerable<JsonElement> schedules) => TextTable.WriteItems(
        output, schedules, ["name", "database", "location", "cron", "keep", "next", new("last backup", "lastBackup"), "failure"]);
}
