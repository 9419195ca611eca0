using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Rows;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands that read and write one row.</summary>
/// <param name="cli">Creates the commands.</param>
/// <param name="explains">True for the commands below <c>geo explain</c>, which predict the cost of a request.</param>
internal sealed class RowCommands(CommandFactory cli, bool explains)
{
    private const string Values = "a value as COLUMN=VALUE, by the type of the column, or COLUMN:=JSON, as in note:=null";

    /// <summary>Creates <c>geo row</c>.</summary>
    public static Command Make(CommandFactory cli, bool explains = false)
    {
        var commands = new RowCommands(cli, explains);
        return CommandFactory.Group("row", "read or write one row",
        [
            commands.Get(),
            commands.Write("put", "put", "insert a row, or replace the whole row", hasValues: true),
            commands.Write("patch", "merge", "change the given columns of a row", hasValues: true),
            commands.Write("delete", "delete", "delete a row", hasValues: false),
            commands.Write("increment", "increment", "add a number to a column: COLUMN=NUMBER", hasValues: true),
            .. explains ? [] : new[] { new TenantCommands(cli).Erase() },
        ]);
    }

    private Command Get()
    {
        var (table, key, read) = (cli.Table(), Words("KEY", "the key; one argument for each key column"), new ReadOptions());
        var transaction = OpenTransactionCommands.InTransaction();
        return cli.New("get", "read a row", async session =>
        {
            var schema = await TableSchema.ReadAsync(session, session.Get(table));
            var words = session.Get(key);
            await RunAsync(session, new("read", schema.Name, ReadKey(schema, words), [])
            {
                Consistency = read.Of(session, transaction),
                Transaction = session.Get(transaction),
            });
        }, [table, key, .. read.All, .. explains ? [] : new[] { transaction }]);
    }

    private Command Write(string name, string operation, string description, bool hasValues)
    {
        var table = cli.Table();
        var words = hasValues
            ? Words("KEY COLUMN=VALUE", $"the key, one argument for each key column; then {Values}")
            : Words("KEY", "the key; one argument for each key column");
        var ifVersion = CommandFactory.Text("--if-version", "VERSION", "write only if the row has this version, as -v shows it; * for any");
        var ifAbsent = new Option<bool>("--if-absent") { Description = "write only if the row does not exist" };
        var idempotencyKey = CommandFactory.Text(
            "--idempotency-key", "KEY", "all writes with the same key take effect once, so that a script can repeat the command");
        var transaction = OpenTransactionCommands.InTransaction();
        return cli.New(name, description, async session =>
        {
            var schema = await TableSchema.ReadAsync(session, session.Get(table));
            var given = session.Get(words);
            var key = hasValues ? schema.ReadKey(given) : ReadKey(schema, given);
            var values = schema.ReadAssignments(given.Skip(key.Length));
            if (operation == "increment" && values.Length != 1)
            {
                throw CommandFailedException.Usage("increment needs one COLUMN=NUMBER");
            }

            await RunAsync(session, new(operation, schema.Name, key, values)
            {
                IfVersion = session.Get(ifVersion),
                IfAbsent = session.Get(ifAbsent),
                IdempotencyKey = session.Get(idempotencyKey),
                Transaction = session.Get(transaction),
            });
        },
        [
            table, words, ifVersion, .. operation == "put" ? new[] { ifAbsent } : [], idempotencyKey,
            .. explains ? [] : new[] { transaction },
        ]);
    }

    private static Argument<string[]> Words(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.OneOrMore };

    /// <summary>Reads a key, and refuses further arguments.</summary>
    public static ImmutableArray<Datum> ReadKey(TableSchema schema, string[] words)
    {
        var key = schema.ReadKey(words);
        if (words.Length != key.Length)
        {
            throw schema.WrongKey(words.Length);
        }

        return key;
    }

    private async Task RunAsync(CliSession session, RowRequest row)
    {
        if (explains)
        {
            await ExplainCommand.RunAsync(session, row.ToExplain());
            return;
        }

        var request = row.ToRequest();
        if (session.PrintsCurl(request))
        {
            return;
        }

        var reply = await session.SendAsync(request);

        // An increment is a batch of one write, which has an outcome of its own.
        var result = reply.Json.Items("results").FirstOrDefault();
        if (result.Has("problem"))
        {
            throw Failures.Of(RestProblem.Of(result.GetProperty("problem")), request);
        }

        if (row is { Transaction: not null, Operation: "read" } && !reply.Json.Items("reads").First().Has("row"))
        {
            throw new CommandFailedException(ExitCodes.Failed, $"{row.Table} has no such row in this transaction");
        }

        session.Show(reply, row switch
        {
            { Transaction: not null, Operation: "read" } => (output, root) => Print(output, root.Items("reads").First().GetProperty("row")),
            { Transaction: not null } => (_, _) => session.WriteMessage("The change takes effect when the transaction is committed."),
            { Operation: "increment" } => (_, _) => session.WriteMessage("The row was changed."),
            { Operation: "delete" } => (_, _) => session.WriteMessage("The row was deleted."),
            _ => Print,
        });
    }

    private static void Print(TextWriter output, JsonElement row) => TextTable.WritePairs(
        output, row.EnumerateObject().Select(static column => (column.Name, Cell.Of(column.Value))));
}
