namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a list of storage parameters. Those of PostgreSQL tune its files, so they have no effect.</summary>
internal static class StorageParameterParser
{
    /// <summary>Returns the parameters of a table that have an effect.</summary>
    public static ImmutableArray<StorageParameter> ParseOfTable(TokenCursor tokens)
    {
        var given = new HashSet<string>(StringComparer.Ordinal);
        return [.. tokens.TakeListInParentheses(ParseOne).Where(HasEffect)];

        bool HasEffect(StorageParameter parameter) => parameter.Name.Text switch
        {
            var name when !given.Add(name) => throw Invalid($"parameter \"{name}\" specified more than once", parameter),
            StorageParameter.ExpireColumn or StorageParameter.ExpireAfter or StorageParameter.KeepVersions or StorageParameter.Failover
                or StorageParameter.Except or StorageParameter.Rehome => true,
            "oids" when parameter.Value != "false" => throw SqlException.Unsupported("a table with OIDS", parameter.Name.Offset),
            "fillfactor" or "oids" or "toast_tuple_target" or "parallel_workers" or "user_catalog_table" or "vacuum_index_cleanup"
                or "vacuum_truncate" or "log_autovacuum_min_duration" => false,
            var name when name.StartsWith("autovacuum_", StringComparison.Ordinal) || name.StartsWith("toast.", StringComparison.Ordinal) =>
                false,
            _ => throw Unrecognized(parameter),
        };
    }

    /// <summary>Takes the clause WITH of an index, if it comes next.</summary>
    public static void SkipOfIndex(TokenCursor tokens)
    {
        foreach (var parameter in tokens.Accept("with") ? tokens.TakeListInParentheses(ParseOne) : [])
        {
            if (parameter.Name.Text is not ("fillfactor" or "deduplicate_items"))
                throw Unrecognized(parameter);
        }
    }

    /// <summary>Parses a word, a string, or a number with its sign.</summary>
    public static string ParseValue(TokenCursor tokens)
    {
        var sign = tokens.Peek(1).Kind == TokenKind.Number && !tokens.Accept("+") && tokens.Accept("-") ? "-" : "";
        return sign + (tokens.Current.Kind is TokenKind.Number or TokenKind.String ? tokens.Take().Text : tokens.TakeLabel().Text);
    }

    private static StorageParameter ParseOne(TokenCursor tokens)
    {
        var name = tokens.TakeLabel();
        if (tokens.Accept("."))
            name = name with { Text = $"{name.Text}.{tokens.TakeLabel().Text}" };
        return new(name, tokens.Accept("=") ? ParseValue(tokens) : "true");
    }

    private static SqlException Unrecognized(StorageParameter parameter) =>
        Invalid($"unrecognized parameter \"{parameter.Name.Text}\"", parameter);

    private static SqlException Invalid(string message, StorageParameter parameter) =>
        new(SqlStates.InvalidParameterValue, message, parameter.Name.Offset);
}
