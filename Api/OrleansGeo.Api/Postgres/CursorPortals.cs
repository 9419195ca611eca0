using OrleansGeo.Api.Files;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Answers the messages that name a cursor of DECLARE as a portal, and gives the node the files for such cursors.</summary>
internal sealed class CursorPortals(
    PendingSteps steps, ExtendedQueries extended, StoreSession session, MessageWriter writer, ImportFolder folder, ConnectionCaller caller,
    PostgresLimits limits) : ISqlCursorPort
{
    public bool HasPortal(string name) => steps.HasConfirmed(name);

    public Stream CreateFile() => folder.CreateFile();

    // The share is one of the room that the caller would find without its own files.
    public bool TryReserve(long bytes)
    {
        var (room, held) = (folder.FindRoom(), caller.AddFileBytes(bytes));
        if (held <= limits.CursorDiskShare * (room + held - bytes))
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    public void Release(long bytes) => caller.AddFileBytes(-bytes);

    /// <summary>True if a message must wait for the earlier ones, because these may declare or close a cursor with its name.</summary>
    public bool MayNameCursor(FrontendMessage message) => message switch
    {
        FrontendMessage.Close { IsPortal: true, Name: [_, ..] name } => !steps.HasPortal(name),
        FrontendMessage.Bind { Portal: [_, ..] name } => ColumnsOf(name) is not null,
        _ => false,
    };

    /// <summary>Answers a message, after all earlier ones. Returns null if it names no cursor.</summary>
    public async Task<QueryOutcome?> TryAnswerAsync(FrontendMessage message)
    {
        switch (message)
        {
            case FrontendMessage.Bind bind when ColumnsOf(bind.Portal) is not null:
                return await extended.RefuseAsync(
                    PostgresError.Of(PostgresError.DuplicatePortal, $"cursor \"{bind.Portal}\" already exists"));
            case FrontendMessage.Describe { IsPortal: true } describe when ColumnsOf(describe.Name) is { } columns:
                if (session.Status == SqlSessionStatus.Failed)
                {
                    return extended.Failed(PostgresError.BlockHasFailed);
                }

                writer.RowDescription(columns, []);
                return new QueryOutcome();
            case FrontendMessage.Execute execute when ColumnsOf(execute.Portal) is not null:
                return await ExecuteAsync(execute);
            case FrontendMessage.Close { IsPortal: true } close when session.Link.Cursors?.Close(close.Name) == true:
                writer.CloseComplete();
                return new QueryOutcome();
            default:
                return null;
        }
    }

    private ImmutableArray<SqlResultColumn>? ColumnsOf(string name) => session.Link.Cursors?.ColumnsOf(name);

    private async Task<QueryOutcome> ExecuteAsync(FrontendMessage.Execute execute)
    {
        var name = execute.Portal.Replace("\"", "\"\"", StringComparison.Ordinal);
        var text = execute.RowsMax > 0 ? $"FETCH {execute.RowsMax} FROM \"{name}\"" : $"FETCH ALL FROM \"{name}\"";
        var answer = await session.ExecuteAsync([new(text, [], [])], endsImplicitBlock: false);
        if (answer.Error is { } error)
        {
            return extended.Failed(error);
        }

        var rows = new ResultCursor(session, answer.Commands[0].Items[0] with { Command = "SELECT" });
        if (await rows.WriteAsync(writer, execute.RowsMax) is { } interruption)
        {
            return await extended.RefuseAsync(interruption);
        }

        return default;
    }
}
