using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The commands of <c>geo db</c> that drop databases and bring them back.</summary>
internal static class DroppedDatabaseCommands
{
    public static Command Drop(CommandFactory cli)
    {
        var database = cli.Database();
        var cascade = new Option<bool>("--cascade") { Description = "drop its tables too; otherwise it must have none" };
        var force = new Option<bool>("--force") { Description = "drop it although transactions are open in it; they fail" };
        return cli.New("drop", "drop a database", session =>
        {
            var path = RestPath.WithQuery(
                RestPath.Of("databases", session.Get(database)),
                ("cascade", session.Get(cascade) ? "true" : null), ("force", session.Get(force) ? "true" : null));
            return session.AnswerAsync(RestRequest.Delete(path), $"{session.Get(database)} was dropped.");
        }, database, cascade, force);
    }

    public static Command List(CommandFactory cli) => cli.New(
        "dropped", "list the dropped databases that can still be brought back",
        static session => session.AnswerAsync(RestRequest.Get(RestPath.Of("dropped-databases")), PrintList));

    public static Command Undrop(CommandFactory cli)
    {
        var database = cli.Database();
        var name = CommandFactory.Text("--as", "NAME", "bring it back under this name");
        return cli.New("undrop", "bring a dropped database back with its tables", session => session.AnswerAsync(
            RestRequest.Post(RestPath.Of("databases", session.Get(database), "undrop"), JsonText.Object(("name", session.Get(name)))),
            DatabaseCommands.Print), database, name);
    }

    public static Command Purge(CommandFactory cli)
    {
        var database = cli.Database();
        return cli.New("purge", "remove a dropped database permanently, by its name with @ and its id", session => session.AnswerAsync(
            RestRequest.Post(RestPath.Of("databases", session.Get(database), "purge")),
            $"{session.Get(database)} was removed permanently."), database);
    }

    private static void PrintList(TextWriter output, JsonElement root) => TextTable.WriteItems(
        output, root.Items("databases"),
        ["name", new("kept as", "keptAs"), new("dropped", "droppedAt"), new("kept until", "keptUntil"), "tables"]);
}
