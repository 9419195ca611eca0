using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Makes a cursor from the result of the query of a DECLARE, on the node of the connection. See docs/adr/0063.</summary>
internal sealed class CursorDeclaration(SqlServices sql, ExecuteSqlBatch request, SessionState state, CursorSyntax syntax)
{
    private static readonly TimeSpan s_pieceTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Checks a DECLARE before its query runs.</summary>
    /// <param name="session">The session.</param>
    /// <param name="syntax">The cursor.</param>
    /// <param name="hasOtherStatements">True if its simple query has further statements, with which it forms a block.</param>
    /// <exception cref="SqlException">The session cannot have this cursor.</exception>
    public static void Check(SqlSession session, CursorSyntax syntax, bool hasOtherStatements)
    {
        var link = session.Link!;
        if (!syntax.IsHoldable && !session.Block!.IsExplicit && !hasOtherStatements)
        {
            throw new SqlException(SqlStates.NoActiveTransaction, "DECLARE CURSOR can only be used in transaction blocks");
        }

        if (link.Cursors?.ColumnsOf(syntax.Name) is not null || link.Port?.HasPortal(syntax.Name) == true)
        {
            throw new SqlException(SqlStates.DuplicateCursor, $"cursor \"{syntax.Name}\" already exists");
        }
    }

    /// <summary>Takes all rows of a query that has succeeded so far, and returns the outcome of its DECLARE.</summary>
    public async ValueTask<QueryOutcomes> FinishAsync(StepDispatcher dispatcher, SessionAction.Run run, QueryOutcomes query)
    {
        var (link, text) = (state.Session.Link!, request.Batch.Commands[run.Queries[0].Command].Text);
        var facts = new CursorFacts(syntax, text, sql.Core.Host.WallTime.WallMillis);
        var pages = new CursorPages(link.Port);
        try
        {
            // A large result has its own limit of time, which is longer than that of a batch.
            var last = await dispatcher.DefineAsync(part => CollectAsync(part, query.Results[0], pages));
            var cursors = (OpenCursors)(link.Cursors ??= new OpenCursors());
            var settings = new CursorSettings(last.Subject, state.Changed);
            var cursor = new OpenCursor(facts, last.Columns, pages) { Settings = settings, Savepoints = state.Block.Savepoints.Length };
            SqlErrors.ThrowIf(link.KeptMemory?.Grow(cursor.Bytes));
            cursors.Add(cursor);
            cursors.UsedBlockAt = sql.Core.Host.Time.GetTimestamp();
            return query with { Results = [new([], []) { Command = CursorSyntax.Tag, Warnings = last.Warnings }] };
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, run.Queries[0].Sql.Text) is { } error)
        {
            pages.Dispose();
            return new([], error);
        }
    }

    // Returns the last piece.
    private async Task<SqlResult> CollectAsync(RequestState scope, SqlResult piece, CursorPages pages)
    {
        try
        {
            while (true)
            {
                await sql.Core.Host.ScanBesideAsync(() => pages.Add(piece.Encoded!.Messages));
                if (!LargeResult.HasRest(piece))
                {
                    return piece;
                }

                SqlErrors.ThrowIf(scope.IsOver ? SqlErrors.OutOfTime : null);
                var rest = new FetchSqlRows(request.Database, piece.Encoded!.Rest, Ends: false);
                var next = await sql.Streams.FetchAsync(scope.Fork(s_pieceTimeout), rest);
                piece = next.Value ?? throw new StoreFailedException(next.Error!);
            }
        }
        finally
        {
            if (LargeResult.HasRest(piece))
            {
                _ = sql.Streams.FetchAsync(sql.Core.Host.NewRequest(s_endTimeout), new(request.Database, piece.Encoded!.Rest, Ends: true));
            }
        }
    }
}
