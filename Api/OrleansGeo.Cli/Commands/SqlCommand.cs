using System.CommandLine;
using OrleansGeo.Cli.Sql;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command for SQL.</summary>
internal static class SqlCommand
{
    /// <summary>Creates <c>geo sql</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var (database, read) = (cli.Database(), new ReadOptions());
        var text = new Argument<string?>("SQL")
        {
            Description = "the statements; by default those of the standard input",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var parameters = new Option<string[]>("--parameter") { Description = "the value of $1; repeat it for $2", HelpName = "VALUE" };
        return cli.New("sql", "run queries of SQL", async session =>
        {
            var client = new SqlClient(session, session.Get(database), session.Get(parameters) ?? [], read.Of(session));
            using var input = new StreamReader(session.Host.Input, leaveOpen: true);
            await (session.Get(text) is { } given ? client.RunAsync(given)
                : session.Host.CanAsk ? SqlShell.RunAsync(session, client, input)
                : client.RunAsync(await input.ReadToEndAsync(session.Cancellation)));
        }, [database, text, parameters, .. read.All]);
    }
}
