using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A view in FROM with the locking clauses that apply to it.</summary>
internal sealed record LockedViewSyntax(TableSyntax Name, SqlTable View, ImmutableArray<LockSyntax> Locks) : FromSyntax(Name.Offset);

/// <summary>Binds a view in FROM as a subquery that sees no name of the statement.</summary>
internal static class ViewBinder
{
    public static BoundFrom Bind(SqlTable view, TableSyntax syntax, ImmutableArray<LockSyntax> locks, Scope scope)
    {
        var rows = Within(scope, syntax.Offset, inner =>
        {
            var query = Parse(view, inner);
            return QueryBinder.Bind(query is ValuesSyntax ? query : query with { Locks = query.Locks.AddRange(locks) }, inner);
        }, view.View);
        ImmutableArray<PlanColumn> columns = [.. rows.Columns.Zip(view.Columns, (column, named) => column with { Name = named.Name })];
        foreach (var (position, column) in columns.Index())
            scope.Columns.WithSource(column, new ShownColumn.Stored(view, position));
        var relation = FromBinder.Expose(view.LocalName, columns, syntax.Alias, scope, syntax.Offset) with
        {
            Schema = syntax.Alias is null ? view.Schema : null,
            Table = view.LocalName,
            Source = view.Name,
            IsView = true,
        };
        scope.Statement.NewView?.NoteTable(syntax, view, relation, scope);
        return new(rows.Plan, [relation]);
    }

    /// <summary>Returns the view that a name in FROM means, or null.</summary>
    public static SqlTable? TryFind(TableSyntax name, Scope scope)
    {
        if (TableResolution.TryFind(name, scope.Statement.Catalog) is not { View: not null } view)
            return null;
        TableResolution.CheckDatabase(name, scope.Statement.Catalog);
        var common = scope.Outwards().SelectMany(static outer => outer.CommonTables).Select(static table => table.Name);
        return name.Schema is null && common.Contains(name.Name.Text) ? null : view;
    }

    /// <summary>Binds the query of a view by itself, to learn its types. Nothing may run the plan.</summary>
    /// <param name="recorder">Learns what the names in the text mean; or null.</param>
    public static BoundRows BindAlone(SqlView view, ISqlCatalog catalog, EvaluationContext context, ViewRecorder? recorder = null)
    {
        var statement = new BindingContext(catalog, [], context) { NewView = recorder, View = view };
        context.NeedsOnlyTypes = true;
        try
        {
            var rows = QueryBinder.Bind(ViewParser.ParseQuery(view.Query), Scope.Outermost(statement));
            statement.Budget.Measure(rows.Plan, offset: 0);
            recorder?.HasEffects = statement.LocksRows || statement.SequenceCalls is not null;
            return rows;
        }
        finally
        {
            context.NeedsOnlyTypes = false;
        }
    }

    public static QuerySyntax Parse(SqlTable view, Scope scope)
    {
        PlanTraversal.CheckStack();
        scope.Budget.SpendOnText(view.View!.Query.Length, offset: 0);
        return ViewParser.ParseQuery(view.View.Query);
    }

    /// <summary>Binds a part of the text of a view. Its offsets mean nothing in the statement, so errors get the given one.</summary>
    public static T Within<T>(Scope scope, int offset, Func<Scope, T> bind, SqlView? view = null)
    {
        var statement = scope.Statement;
        var outer = (statement.ResolvedNames, statement.NewView, statement.Variables, statement.View, statement.Literals);
        scope.Budget.Enter(offset);
        (statement.ResolvedNames, statement.NewView, statement.Variables, statement.View, statement.Literals) =
            ([], null, null, view, null);
        SqlException failure;
        try
        {
            return bind(new(statement, null, scope.Level));
        }
        catch (SqlException error)
        {
            // A throw in here would keep the stack of each nested view.
            failure = error;
        }
        finally
        {
            (statement.ResolvedNames, statement.NewView, statement.Variables, statement.View, statement.Literals) = outer;
            scope.Budget.Leave();
        }
        throw new SqlException(failure.State, failure.Message, offset);
    }
}
