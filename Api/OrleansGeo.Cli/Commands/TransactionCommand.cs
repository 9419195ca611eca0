using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that executes a transaction from a file.</summary>
internal static class TransactionCommand
{
    /// <summary>Creates <c>geo txn</c>, or the command that explains it.</summary>
    public static Command Make(CommandFactory cli, bool explains = false)
    {
        var database = cli.Database();
        var file = new Argument<string>("FILE")
        {
            Description = "the transaction in JSON, with its reads, conditions and writes as in docs/rest.md; - for standard input",
        };
        var key = CommandFactory.Text(
            "--idempotency-key", "KEY", "all transactions with the same key take effect once, so that a script can repeat the command");
        return cli.New("txn", "execute a transaction: all of it happens, or nothing", async session =>
        {
            var (name, json) = (session.Get(database), await ReadAsync(session, session.Get(file)));
            if (explains)
            {
                await ExplainCommand.RunAsync(
                    session, RestRequest.Post(RestPath.Of("explain"), ToExplain(name, json)).With("Idempotency-Key", session.Get(key)));
                return;
            }

            var request = RestRequest.Post(RestPath.Of("databases", name, "transactions"), json).With("Idempotency-Key", session.Get(key));
            await session.AnswerAsync(request, Print);
        }, [database, file, key, .. explains ? [] : OpenTransactionCommands.Make(cli)]);
    }

    private static async Task<string> ReadAsync(CliSession session, string file)
    {
        try
        {
            using var reader = file == "-" ? new StreamReader(session.Host.Input, leaveOpen: true) : new StreamReader(file);
            var text = await reader.ReadToEndAsync(session.Cancellation);
            using var parsed = JsonDocument.Parse(text);
            if (parsed.RootElement.ValueKind != JsonValueKind.Object)
            {
                throw CommandFailedException.Usage("a transaction must be a JSON object with reads, conditions and writes");
            }

            return text.Trim();
        }
        catch (JsonException wrong)
        {
            throw CommandFailedException.Usage($"the transaction is no valid JSON: {wrong.Message}");
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw CommandFailedException.Usage($"the file cannot be read: {failed.Message}");
        }
    }

    private static string ToExplain(string database, string json) => JsonText.Object(
    [
        ("operation", "transaction"), ("database", database),
        .. JsonElement.Parse(json).EnumerateObject().Select(static member => (member.Name, member.Value)),
    ]);

    /// <summary>Prints the result of a committed transaction.</summary>
    public static void Print(TextWriter output, JsonElement done)
    {
        TextTable.WritePairs(output, [("committed", done.Text("commitTimestamp"))]);
        TextTable.AppendItems(
            output, done.Items("reads"),
            [new("read", "table"), "key", "version", new("row", static read => read.Has("row") ? read.Text("row") : "does not exist")]);
        TextTable.AppendItems(output, done.Items("writes"), [new("written", "key"), "version", TextColumn.YesOrNo("new", "created")]);
    }
}
