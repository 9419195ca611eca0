using System.Text;
using OrleansGeo.Cli.Commands;

namespace OrleansGeo.Cli.Sql;

/// <summary>Reads statements from a terminal, and runs them when a line ends with a semicolon. An error does not end the shell.</summary>
internal static class SqlShell
{
    public static async Task RunAsync(CliSession session, SqlClient client, StreamReader input)
    {
        session.WriteMessage(@"End a statement with a semicolon. \q or Ctrl-D ends the shell.");
        var text = new StringBuilder();
        while (true)
        {
            await session.Host.Error.WriteAsync($"{client.Database}{(text.Length == 0 ? '=' : '-')}> ");

            // A read of the terminal cannot be cancelled.
            var line = await input.ReadLineAsync(session.Cancellation).AsTask().WaitAsync(session.Cancellation);
            if (line is null || line.Trim() == @"\q")
            {
                return;
            }

            text.Append(text.Length > 0 || line.Trim().Length > 0 ? line + '\n' : "");
            if (line.TrimEnd().EndsWith(';'))
            {
                await TryAsync(session, client, text.ToString());
                text.Clear();
            }
        }
    }

    private static async Task TryAsync(CliSession session, SqlClient client, string sql)
    {
        try
        {
            await client.RunAsync(sql);
            await session.Output.FlushAsync(session.Cancellation);
        }
        catch (CommandFailedException failed)
        {
            session.WriteMessage(failed.Message);
        }
    }
}
