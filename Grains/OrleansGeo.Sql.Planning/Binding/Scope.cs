using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A place in a query, with the kinds of function that it allows.</summary>
internal sealed record Clause(string Name, bool AllowsAggregates = false, bool AllowsWindows = false, bool AllowsSetFunctions = false)
{
    public static readonly Clause Select = new("the select list", AllowsAggregates: true, AllowsWindows: true, AllowsSetFunctions: true);
    public static readonly Clause From = new("FROM");
    public static readonly Clause On = new("JOIN conditions");
    public static readonly Clause Where = new("WHERE");
    public static readonly Clause GroupBy = new("GROUP BY", AllowsSetFunctions: true);
    public static readonly Clause Having = new("HAVING", AllowsAggregates: true);
    public static readonly Clause Window = new("window definitions", AllowsAggregates: true);
    public static readonly Clause Filter = new("FILTER");
    public static readonly Clause OrderBy = Select with { Name = "ORDER BY" };
    public static readonly Clause DistinctOn = Select with { Name = "DISTINCT ON" };
    public static readonly Clause Limit = new("LIMIT");
    public static readonly Clause Offset = new("OFFSET");
    public static readonly Clause Values = new("VALUES");
    public static readonly Clause Update = new("UPDATE");
    public static readonly Clause Returning = new("RETURNING");
    public static readonly Clause IndexExpression = new("index expressions");
    public static readonly Clause AsOfSystemTime = new("AS OF SYSTEM TIME");

    /// <summary>Finds enums and domains where there is no catalog; null to find those of the visible columns.</summary>
    public TypeLookup? Types { get; init; }

    public bool ForbidsColumns { get; init; }
}

/// <summary>The names that are visible at one place of a statement. Those of the parent are visible unless these hide them.</summary>
internal sealed record Scope(BindingContext Statement, Scope? Parent, QueryLevel Level)
{
    public Clause Clause { get; init; } = Clause.From;

    public ImmutableArray<Relation> Relations { get; init; } = [];

    public ImmutableArray<CommonTable> CommonTables { get; init; } = [];

    /// <summary>The one of <see cref="CommonTables"/> whose definition this scope is for.</summary>
    public CommonTable? Defines { get; init; }

    /// <summary>The construct around this place, if a recursive query may not refer to itself from within it.</summary>
    public string? RecursionBarrier { get; init; }

    /// <summary>The value of <c>merge_action()</c> if this is the RETURNING of a MERGE; else null.</summary>
    public Expression? MergeAction { get; init; }

    public Resolver Resolver => Statement.Resolver;

    public BindingBudget Budget => Statement.Budget;

    public ColumnRegistry Columns => Statement.Columns;

    public static Scope Outermost(BindingContext statement) => new(statement, null, new(depth: 0));

    /// <summary>Returns the scope of a query within this one.</summary>
    public Scope EnterQuery(QueryUse use = QueryUse.Rows) => new(Statement, this, new(Level.Depth + 1) { Use = use });

    /// <summary>Returns this scope and all that enclose it, from the inside.</summary>
    public IEnumerable<Scope> Outwards()
    {
        for (var scope = this; scope is not null; scope = scope.Parent)
            yield return scope;
    }

    public PlanColumn AddColumn(string name, SqlType type, ColumnRole role = ColumnRole.Input) => Columns.Add(name, type, Level, role);
}
