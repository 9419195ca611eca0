using System.Globalization;
using System.Text;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Sql;

/// <summary>The options of all requests of one <c>geo sql</c>.</summary>
/// <param name="Parameters">The values of <c>$1</c>, <c>$2</c> and so on.</param>
/// <param name="Consistency">The value of <c>Geo-Consistency</c>, or null.</param>
/// <param name="IdempotencyKey">The key of the only request; null for a new key for each request that may write.</param>
/// <param name="Timeout">The timeout of each request.</param>
internal sealed record SqlSettings(string[] Parameters, string? Consistency, string? IdempotencyKey, TimeSpan Timeout);

/// <summary>Runs statements and the commands with a backslash, and reports the place of an error.</summary>
internal sealed class SqlClient(CliSession session, string database, SqlSettings settings)
{
    private const int ContextChars = 60;

    private const string Help = """
        \l            list the databases
        \c DATABASE   use another database
        \dt           list the tables
        \d TABLE      show the definition of a table
        \?            show this list
        \q            end
        """;

    private readonly SqlPrinter _printer = new(session);

    public string Database { get; private set; } = database;

    /// <summary>Runs an item, and prints its results. Returns false if it is the command to end.</summary>
    /// <param name="item">A command, or the statements of one request.</param>
    /// <param name="isInBlock">True if the statements after a BEGIN are waiting for their COMMIT.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="CommandFailedException">The item failed.</exception>
    public async Task<bool> RunAsync(ScriptItem item, bool isInBlock, CancellationToken cancellation)
    {
        if (!item.Text.StartsWith('\\'))
        {
            await SendAsync(item, settings, cancellation);
            return true;
        }

        var words = item.Text.Trim().TrimEnd(';').TrimEnd().Split([' ', '\t'], 2, StringSplitOptions.TrimEntries);
        await (words switch
        {
            [@"\q"] => Task.CompletedTask,
            [@"\?"] => session.Output.WriteLineAsync(Help, cancellation),
            [@"\l"] => ShowAsync("DATABASES"),
            [@"\dt" or @"\d"] => ShowAsync("TABLES"),
            [@"\d", var table] => ShowAsync($"CREATE TABLE {table}"),
            [@"\c", var name] when !isInBlock => UseAsync(QualifiedNames.PartOf(QuotedNames.Unquote(name)), item, cancellation),
            [@"\c", _] => throw CommandFailedException.Usage($"a transaction cannot change its database{LineOf(item)}"),
            _ => throw CommandFailedException.Usage(
                $@"{PrintableText.Of(item.Text.Trim())} is not a command; \? lists the commands{LineOf(item)}"),
        });
        await session.Output.FlushAsync(CancellationToken.None);
        return words is not [@"\q"];

        Task ShowAsync(string what) => SendAsync(item with { Text = $"SHOW {what}" }, new([], null, null, settings.Timeout), cancellation);
    }

    private static string Shown(IEnumerable<Rune> runes) => PrintableText.Of(string.Concat(runes).Replace('\t', ' '));

    private static string Beginning(string text) => Shown(text.Split('\n')[0].TrimEnd().EnumerateRunes().Take(ContextChars));

    private static string LineOf(ScriptItem item) => item.Line is { } line ? $"\nline {line}: {Beginning(item.Text)}" : "";

    // The line of the error, and a mark below its character.
    private static string PlaceOf(ScriptItem item, int position)
    {
        var offset = item.Text.EnumerateRunes().Take(position - 1).Sum(static rune => rune.Utf16SequenceLength);
        var before = item.Text[..offset].Split('\n');
        var head = $"line {(item.Line ?? 1) + before.Length - 1}: {Shown(before[^1].EnumerateRunes().TakeLast(ContextChars))}";
        return $"\n{head}{Beginning(item.Text[offset..])}\n{new string(' ', head.EnumerateRunes().Count())}^";
    }

    private static RestReply Check(RestReply reply, ScriptItem item)
    {
        try
        {
            return Failures.Check(reply);
        }
        catch (CommandFailedException failed)
        {
            var facts = reply.Problem?.Facts;
            var state = facts?.GetValueOrDefault(SqlFacts.State) is { } code ? $" (SQLSTATE {PrintableText.Of(code)})" : "";
            var place = int.TryParse(facts?.GetValueOrDefault(SqlFacts.Position), CultureInfo.InvariantCulture, out var position)
                ? PlaceOf(item, position)
                : LineOf(item);

            // Running a script again would repeat the statements before this one.
            throw new CommandFailedException(failed.Code, failed.Message + state + place, failed.Next)
            {
                IsTemporary = failed.IsTemporary && item.Line is null && reply.Kind == ReplyKind.Failed,
            };
        }
    }

    private async Task UseAsync(string name, ScriptItem item, CancellationToken cancellation)
    {
        if (!session.IsCurl)
        {
            Check(await session.AttemptAsync(RestRequest.Get(RestPath.Of("databases", name)), cancellation), item);
        }

        Database = name;
    }

    private async Task SendAsync(ScriptItem item, SqlSettings terms, CancellationToken cancellation)
    {
        var mayWrite = new SqlText(item.Text, []).MayWrite;
        var body = JsonText.Object(("sql", item.Text), ("parameters", JsonText.Optional(terms.Parameters)));
        var request = (RestRequest.Post(RestPath.Of("databases", Database, "sql"), body) with { IsReadOnly = !mayWrite })
            .With("Geo-Consistency", terms.Consistency).With("Idempotency-Key", terms.IdempotencyKey).Within(terms.Timeout);
        if (session.PrintsCurl(request))
        {
            return;
        }

        RestReply reply;
        try
        {
            if (mayWrite)
            {
                reply = await session.AttemptOnceAsync(request, cancellation);
            }
            else
            {
                reply = await session.AttemptAsync(request, cancellation);
            }
        }
        catch (OperationCanceledException) when (mayWrite)
        {
            session.WriteMessage($"The request was sent and may have taken effect.{LineOf(item)}");
            throw;
        }

        session.Show(Check(reply, item), _printer.Print);
        await session.Output.FlushAsync(CancellationToken.None);
    }
}
