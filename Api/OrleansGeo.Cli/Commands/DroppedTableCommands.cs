using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The commands of <c>geo table</c> for dropped tables.</summary>
internal static class DroppedTableCommands
{
    /// <summary>Creates the commands.</summary>
    public static IEnumerable<Command> Make(CommandFactory cli)
    {
        var (database, returning, purged) = (cli.Database(), cli.Table(), cli.Table());
        var name = CommandFactory.Text("--as", "NAME", "bring it back under this name");
        return
        [
            cli.New("dropped", "list the dropped tables that can still be read and brought back", session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("databases", session.Get(database), "dropped-tables")),
                PrintList), database),
            cli.New("undrop", "bring a dropped table back", session => session.AnswerAsync(
                RestRequest.Post(session.Get(returning).Path("undrop"), JsonText.Object(("name", session.Get(name)))),
                PrintUndropped), returning, name),
            cli.New("purge", "remove a table, or a dropped table, permanently", session => session.AnswerAsync(
                RestRequest.Post(session.Get(purged).Path("purge")), $"{session.Get(purged)} was removed permanently."), purged),
        ];
    }

    private static void PrintUndropped(TextWriter output, JsonElement table)
    {
        TableCommands.Print(output, table);
        TextTable.AppendItems(output, table.Items("restoredForeignKeys"), [new("restored foreign key", NameOf), "table"]);
        TextTable.AppendItems(output, table.Items("lostForeignKeys"), [new("lost foreign key", NameOf), "table", "reason"]);
        foreach (var part in table.Items("leftOut"))
        {
            output.WriteLine($"Left out: {part.GetString()}");
        }

        static string NameOf(JsonElement key) => key.GetProperty("foreignKey").Text("name");
    }

    private static void PrintList(TextWriter output, JsonElement root) => TextTable.WriteItems(
        output, root.Items("tables"), ["name", new("read as", "readAs"), new("dropped", "droppedAt"), new("kept until", "keptUntil")]);
}
