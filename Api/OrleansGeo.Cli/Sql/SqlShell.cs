using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Editing;

namespace OrleansGeo.Cli.Sql;

/// <summary>Runs the statements that a user types on a terminal. Neither an error nor Ctrl-C ends the shell.</summary>
internal sealed class SqlShell(CliSession session, SqlClient client, Keyboard keyboard)
{
    private readonly LineEditor _editor = new(keyboard, session.Host.Error);
    private readonly HistoryFile _history = new(Path.Combine(session.Host.ConfigurationDirectory, "sql-history"), session.WriteMessage);

    // The lines of one statement are one entry of the history.
    private readonly List<string> _entry = [];
    private ScriptSplitter _splitter = new();

    private string Prompt =>
        $"{PrintableText.Of(client.Database)}{(_splitter.IsInStatement ? '-' : '=')}{(_splitter.IsInBlock ? "*" : "")}> ";

    public async Task RunAsync()
    {
        session.WriteMessage(@"End a statement with a semicolon. \? lists the commands, and \q or Ctrl-D ends the shell.");
        _history.Load();
        while (await _editor.ReadAsync(Prompt, _history.Entries, session.Cancellation) is { } line)
        {
            _entry.Add(line.Text);
            if (line.IsAbandoned)
            {
                Discard();
            }
            else if (!await RunLineAsync(line.Text))
            {
                break;
            }

            if (!_splitter.IsInStatement)
            {
                _history.Add(string.Join('\n', _entry).TrimEnd());
                _entry.Clear();
            }
        }

        Discard();
    }

    // Returns false if the user ends the shell.
    private async Task<bool> RunLineAsync(string line)
    {
        var wasInBlock = _splitter.IsInBlock;
        _splitter.Add(line);
        while (_splitter.Take() is { } item)
        {
            wasInBlock &= _splitter.IsInBlock;
            if (!await RunItemAsync(item with { Line = null }))
            {
                return false;
            }
        }

        if (_splitter.IsInBlock && !wasInBlock)
        {
            session.WriteMessage("The statements of the transaction are executed together, at COMMIT or ROLLBACK.");
        }

        return true;
    }

    private async Task<bool> RunItemAsync(ScriptItem item)
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        try
        {
            var running = client.RunAsync(item, _splitter.IsInBlock, interrupt.Token);
            if (await keyboard.IsInterruptedAsync(running))
            {
                Discard();
                await interrupt.CancelAsync();
            }

            return await running;
        }
        catch (CommandFailedException failed)
        {
            session.WriteMessage(failed.Message);
        }
        catch (OperationCanceledException) when (!session.Cancellation.IsCancellationRequested)
        {
            session.WriteMessage("Cancelled.");
        }

        return true;
    }

    private void Discard()
    {
        if (_splitter.IsInBlock)
        {
            session.WriteMessage("The transaction has no COMMIT, so none of its statements was executed.");
        }

        _splitter = new();
    }
}
