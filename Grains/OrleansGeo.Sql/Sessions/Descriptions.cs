using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Tells the types of the parameters and of the result of a statement, without executing it.</summary>
internal sealed class Descriptions(SqlServices sql)
{
    /// <summary>Returns the oids of the types that a PREPARE declares.</summary>
    /// <exception cref="SqlException">A type does not exist.</exception>
    public static ImmutableArray<int> TypesOf(SessionStatement.Prepare prepare, StoreCatalog catalog) =>
        ImmutableArray.CreateRange(prepare.Types, OidOf, catalog);

    public Task<GeoResult<SqlDescription>> DescribeAsync(RequestState scope, DescribeSql request) =>
        DescribeAsync(scope, request, isOfClient: request.Session.Link is not null);

    /// <summary>Unless a client asks, the parameters of a PREPARE are the types that it declares.</summary>
    public async Task<GeoResult<SqlDescription>> DescribeAsync(RequestState scope, DescribeSql request, bool isOfClient)
    {
        scope.Whole.Temporary ??= sql.TemporaryStores.Find(request.Session.Settings);
        try
        {
            var timeout = SessionSettings.StatementTimeoutOf(new SessionState(request.Session).Changed);
            var part = (await sql.Scripts.ParseWithLiteralsAsync(scope, request.Text, isPart: true, timeout))[0];
            if (isOfClient && FindInSession(request.Session, part) is { } known)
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

            return scope.Ok(await BindAsync(scope, request, part));
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, request.Text) is { } error)
        {
            return scope.Fail<SqlDescription>(SqlErrors.WithState(error));
        }
    }

    private static int OidOf(TypeSyntax type, StoreCatalog catalog)
    {
        try
        {
            return type.Name == SqlType.Unknown.Name ? 0 : TypeNames.DeclaredOid(TypeResolution.Find(type, catalog));
        }
        catch (SqlException error)
        {
            throw error.At(type.Offset);
        }
    }

    // The given types, and a zero for each further parameter of the text.
    private static ImmutableArray<int> TypesOf(DescribeSql request)
    {
        var count = StatementParameters.NumbersIn(request.Text).Append(request.ParameterTypes.Length).Max();
        return [.. request.ParameterTypes, .. new int[count - request.ParameterTypes.Length]];
    }

    // Only the node of the connection knows the prepared statements and the cursors.
    private static SqlDescription? FindInSession(SqlSession session, ScriptPart part) => part.Statements switch
    {
        _ when session.Status == SqlSessionStatus.Failed => null,
        [SessionStatement.Prepare] => new([], [], ReturnsRows: false),
        [SessionStatement.Execute execute] => PreparedStatements.Find(session, execute.Name.Text)?.Description,
        [SessionStatement.Fetch { IsMove: false } fetch] when session.Link!.Cursors?.ColumnsOf(fetch.Cursor) is { } columns =>
            new([], columns, ReturnsRows: true) { IsFetch = true },
        _ => null,
    };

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

    private async Task<SqlDescription> BindAsync(RequestState scope, DescribeSql request, ScriptPart part)
    {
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
            SessionStatement.Prepare prepare when scope.View.Version >= ClusterVersion.Fourth => new(
                TypesOf(prepare, StoreCatalog.OfNames(scope.View, request.Database, RequestOf([]).Whole.Sql.Connection)), [], false),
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
