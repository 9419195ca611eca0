using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>Tells the types of the parameters and of the result of a statement, without executing it.</summary>
internal sealed class Descriptions(SqlServices sql)
{
    public async Task<GeoResult<SqlDescription>> DescribeAsync(RequestState scope, DescribeSql request)
    {
        if (request.Session is { Link: { Prepared: not null } or { Cursors: not null }, Status: not SqlSessionStatus.Failed }
            && await FindInSessionAsync(scope, request) is { } known)
        {
            return scope.Ok(known with { ParameterTypes = request.ParameterTypes });
        }

        // Only the node of a block knows the tables of its draft.
        if (request.Session.Block is { Transaction.Node: var node } block)
        {
            if (node != sql.Core.Host.Self.Id.Value && request.Session.MayHaveDraft)
            {
                return await AskAsync(scope, new(node), request);
            }

            var draft = await sql.Blocks.DraftOfAsync(request.Database, block);
            scope.Schema.Draft = draft;
        }

        try
        {
            return scope.Ok(await BindAsync(scope, request));
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, request.Text) is { } error)
        {
            return scope.Fail<SqlDescription>(SqlErrors.WithState(error));
        }
    }

    // The given types, and a zero for each further parameter of the text.
    private static ImmutableArray<int> TypesOf(DescribeSql request)
    {
        var count = StatementParameters.NumbersIn(request.Text).Append(request.ParameterTypes.Length).Max();
        return [.. request.ParameterTypes, .. new int[count - request.ParameterTypes.Length]];
    }

    // Only this node knows the prepared statements and the cursors. A failure is reported when the text is bound.
    private async Task<SqlDescription?> FindInSessionAsync(RequestState scope, DescribeSql request)
    {
        try
        {
            var part = await ParseAsync(scope, request);
            return part.Statements switch
            {
                [SessionStatement.Execute execute] => PreparedStatements.Find(request.Session, execute)?.Description,
                [SessionStatement.Fetch { IsMove: false } fetch]
                    when request.Session.Link!.Cursors?.ColumnsOf(fetch.Cursor) is { } columns =>
                    new([], columns, ReturnsRows: true) { IsFetch = true },
                _ => null,
            };
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            return null;
        }
    }

    private async ValueTask<ScriptPart> ParseAsync(RequestState scope, DescribeSql request)
    {
        var timeout = SessionSettings.StatementTimeoutOf(new SessionState(request.Session).Changed);
        return (await sql.Scripts.ParseWithLiteralsAsync(scope, request.Text, isPart: true, timeout))[0];
    }

    private async Task<GeoResult<SqlDescription>> AskAsync(RequestState scope, NodeId node, DescribeSql request)
    {
        var answer = await PeerStore.AskAsync(
            sql.Core, scope, node, peer => request.CallAsync(peer, new(scope.Remaining), scope.Cancellation));
        return answer.Error is not { } error ? answer : answer with
        {
            Error = SqlErrors.WithState(error.Kind != GeoErrorKind.RegionUnavailable ? error
                : BlockErrors.Lost($"its node {sql.Core.View.NameOf(node)} cannot be reached")),
        };
    }

    private async Task<SqlDescription> BindAsync(RequestState scope, DescribeSql request)
    {
        var part = await ParseAsync(scope, request);
        if (part.Statements.IsEmpty)
        {
            return Of(new([], []));
        }

        if (part.Statements is not [var statement])
        {
            throw SqlErrors.SeveralStatements();
        }

        var state = new SessionState(request.Session);
        state.Enter(statement, nowUnixMicros: 0);
        return statement switch
        {
            SessionStatement.Show show => Of(SessionState.ColumnsOf(show)),

            // The columns are the same for every database, and the caller may not read the others.
            ShowStatement show => Of(await sql.DefineAsync(RequestOf([]), show with { Database = null })),
            QueryStatement { Cursor: not null } => await OfQueryAsync() with { Columns = [], ReturnsRows = false },
            QueryStatement or ExplainStatement => await OfQueryAsync(),
            SessionStatement.Fetch { IsMove: false } => Of(new([], [])) with { IsFetch = true },
            _ => Of(new([], [])),
        };

        SqlDescription Of(SqlResult result) =>
            new(request.ParameterTypes, ConnectionRows.Of(result, [], SqlSession.NoSettings).Columns, !result.Columns.IsEmpty);

        async Task<SqlDescription> OfQueryAsync() =>
            await sql.Preparer.DescribeAsync(RequestOf(await sql.Planning.RunAsync(scope, () => TypesOf(request))));

        PartRequest RequestOf(ImmutableArray<int> types)
        {
            var text = new SqlText(request.Text, [.. types.Select(static _ => Datum.Null)])
            {
                Connection = new(request.Session.User, state.Changed, NowUnixMs: 0, types, BinaryColumns: []),
            };
            return new(scope, new(request.Database, text, ReadBound.Strong), part, RequestName.None);
        }
    }
}
