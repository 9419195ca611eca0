using static OrleansGeo.Sql.Planning.Syntax.TableAction;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the actions of ALTER TABLE that have no effect here. Each method returns null, and takes nothing, for another.</summary>
internal static class StorageOptionParser
{
    public static WithoutEffect? TryParseOfTable(TokenCursor tokens)
    {
        if (AccessParser.AcceptOwner(tokens))
            return new() { SetsOwner = true };
        if (tokens.Accept("cluster", "on") || tokens.Accept("replica", "identity", "using", "index"))
            return new() { Index = tokens.TakeName() };
        if (tokens.Accept("replica", "identity"))
        {
            if (!tokens.Accept("default") && !tokens.Accept("full"))
                tokens.Expect("nothing");
            return new();
        }
        return tokens.Accept("set", "logged") || tokens.Accept("set", "unlogged") || tokens.Accept("set", "without", "cluster")
            || tokens.Accept("set", "without", "oids") || tokens.Accept("set", "tablespace", "pg_default")
            || tokens.Accept("set", "access", "method", "heap") ? new() : null;
    }

    public static WithoutEffect? TryParseOfColumn(TokenCursor tokens, Identifier column)
    {
        if (tokens.Accept("set", "statistics"))
        {
            var offset = tokens.Offset;
            if (ColumnParser.ParseInteger(tokens) is < -1 and var target)
                throw new SqlException(SqlStates.InvalidParameterValue, $"statistics target {target} is too low", offset);
        }
        else if (tokens.Accept("set", "storage"))
        {
            TakeOneOf(tokens, "storage type", "plain", "external", "extended", "main");
        }
        else if (tokens.Accept("set", "compression"))
        {
            SkipCompression(tokens);
        }
        else if (tokens.At("set", "(") || tokens.At("reset", "("))
        {
            tokens.Take();
            tokens.TakeListInParentheses(ParseEstimate);
        }
        else
        {
            return null;
        }

        return new() { Column = column };
    }

    public static void SkipCompression(TokenCursor tokens) => TakeOneOf(tokens, "compression method", "default", "pglz", "lz4");

    private static string? ParseEstimate(TokenCursor tokens)
    {
        TakeOneOf(tokens, "parameter", "n_distinct", "n_distinct_inherited");
        return tokens.Accept("=") ? StorageParameterParser.ParseValue(tokens) : null;
    }

    private static void TakeOneOf(TokenCursor tokens, string kind, params ReadOnlySpan<string> names)
    {
        var name = tokens.TakeLabel();
        if (!names.Contains(name.Text))
            throw new SqlException(SqlStates.InvalidParameterValue, $"invalid {kind} \"{name.Text}\"", name.Offset);
    }
}
