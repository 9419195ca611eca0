namespace OrleansGeo.Sql.Procedures;

/// <summary>A statement of SQL in code. An expression is a SELECT. Its names are bound when it is reached.</summary>
internal sealed class EmbeddedSql
{
    /// <summary>Parses a statement.</summary>
    /// <param name="text">The statement.</param>
    /// <param name="names">The variables at its place.</param>
    /// <param name="rowsMax">The number of rows after which a query may end; null for all.</param>
    public EmbeddedSql(string text, VariableScopes names, int? rowsMax)
    {
        var tokens = Lexer.Split(text);
        var uses = names.FindUses(tokens);
        (Text, Uses) = (text, [.. uses.Values]);
        var positions = Uses.Index().ToLookup(static use => use.Item, static use => use.Index);
        Variables = new([.. uses.Keys], names.Conflict)
        {
            Firsts = [.. Uses.Select(place => positions[place].First())],
        };
        try
        {
            var cursor = new TokenCursor(text, tokens);
            if (SqlParser.Parse(cursor) is not [var only])
            {
                throw cursor.Unexpected();
            }

            Parsed = [WithVariables(only, rowsMax)];
        }
        catch (SqlException failure) when (failure.State == SqlStates.FeatureNotSupported)
        {
            // It counts only when it is reached, so an idempotent script passes the migrations that were applied in another way.
            Refusal = failure;
        }
    }

    public string Text { get; }

    /// <summary>The value of each of its parameters.</summary>
    public ImmutableArray<Place> Uses { get; }

    public VariableNames Variables { get; }

    /// <summary>Its statement; empty if that is not supported. Kept plans know it by this array.</summary>
    public ImmutableArray<SqlStatement> Parsed { get; } = [];

    /// <summary>Why it is not supported; null if it is.</summary>
    public SqlException? Refusal { get; }

    /// <summary>Returns <see cref="Parsed"/>, or fails if it is not supported.</summary>
    public ImmutableArray<SqlStatement> Require()
    {
        if (Refusal is not null)
        {
            throw new SqlException(Refusal.State, Refusal.Message);
        }

        return Parsed;
    }

    private SqlStatement WithVariables(SqlStatement statement, int? rowsMax) => statement switch
    {
        QueryStatement { Query: SelectSyntax { Limit: null, From: not null, Procedure: null } select } query when rowsMax is not null =>
            query with { Variables = Variables, Query = select with { Limit = new LiteralSyntax(LiteralKind.Number, $"{rowsMax}", 0) } },
        QueryStatement query => query with { Variables = Variables },
        ExplainStatement explain => explain with { Statement = explain.Statement with { Variables = Variables } },
        CreateTableAsStatement create => create with { Query = create.Query with { Variables = Variables } },
        _ => statement,
    };
}
