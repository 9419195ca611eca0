using System.CommandLine;
using OrleansGeo.Cli.Sql;
using OrleansGeo.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command for SQL.</summary>
internal static class SqlCommand
{
    private const int DefaultTimeoutMs = 60_000;
    private const int TimeoutMsMax = ExecuteSql.TimeoutMsMax;

    /// <summary>Creates <c>geo sql</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var (database, read) = (cli.Database(), new ReadOptions());
        var text = new Argument<string?>("SQL")
        {
            Description = "the statements, as one transaction; by default a script from the standard input, or a shell on a terminal",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var parameters = CommandFactory.Value<string[]>("--parameter", "VALUE", "the value of $1; repeat it for $2");
        var timeout = CommandFactory.Number("--timeout-ms", $"the time for each request; {DefaultTimeoutMs} by default, at most 12 hours");
        var key = CommandFactory.Text(
            "--idempotency-key", "KEY", "execute the argument SQL once, however often the command is repeated with this key");
        return cli.New("sql", "run statements of SQL, or open a shell for them", async session =>
        {
            var given = session.Get(text);
            if (given is null && session.Get(key) is not null)
            {
                throw CommandFailedException.Usage("--idempotency-key names one request, so the statements must be in the argument");
            }

            if (session.Get(timeout) is not (null or (>= 1 and <= TimeoutMsMax)))
            {
                throw CommandFailedException.Usage($"--timeout-ms must be between 1 and {TimeoutMsMax}");
            }

            var time = TimeSpan.FromMilliseconds(session.Get(timeout) ?? DefaultTimeoutMs);
            var settings = new SqlSettings(session.Get(parameters) ?? [], read.Of(session), session.Get(key), time);
            var client = new SqlClient(session, session.Get(database), settings);
            if (given is not null)
            {
                await client.RunAsync(new(given), isInBlock: false, session.Cancellation);
            }
            else if (session.Host.Terminal is { } terminal)
            {
                await new SqlShell(session, client, new(terminal)).RunAsync();
            }
            else
            {
                await SqlScript.RunAsync(client, session.Host.Input, session.Cancellation);
            }
        }, [database, text, parameters, timeout, key, .. read.All]);
    }
}
