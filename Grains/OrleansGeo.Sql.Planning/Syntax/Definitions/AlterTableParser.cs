namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses ALTER TABLE.</summary>
internal static class AlterTableParser
{
    public static DefinitionStatement Parse(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        var table = DefinitionParser.ParseTableName(tokens);
        if (tokens.Accept(","))
            return ParseMoves(tokens, table, ifExists);
        ImmutableArray<TableAction> actions = tokens.At("set", "schema") ? [Placed(tokens, ParseSchema)]
            : tokens.At("rename") ? [Placed(tokens, ParseRename)]
            : tokens.TakeList(t => Placed(t, ParseAction));
        return actions is [TableAction.WithoutEffect { SetsOwner: true }]
            ? new AccessStatement("ALTER TABLE") { Relations = [table], Kind = AccessKind.AnyRelation, IfExists = ifExists }
            : new AlterTableStatement(table, ifExists, actions);
    }

    private static MoveTablesStatement ParseMoves(TokenCursor tokens, TableSyntax first, bool ifExists)
    {
        var tables = tokens.TakeList(DefinitionParser.ParseTableName).Insert(0, first);
        var actions = tokens.TakeList(t => Placed(t, ParseAction));
        if (actions.FirstOrDefault(static one => one is not (TableAction.SetLocality or TableAction.SetSurvival)) is { } other)
            throw new SqlException(SqlStates.SyntaxError, "only SET LOCALITY and SURVIVE can alter several tables at once", other.Offset);
        return new([.. tables.Select(table => new AlterTableStatement(table, ifExists, actions) { Offset = table.Offset })]);
    }

    private static TableAction Placed(TokenCursor tokens, Func<TokenCursor, TableAction> parse)
    {
        var offset = tokens.Offset;
        return parse(tokens) with { Offset = offset };
    }

    private static TableAction.SetSchema ParseSchema(TokenCursor tokens)
    {
        tokens.Expect("set", "schema");
        return new(tokens.TakeName());
    }

    private static TableAction ParseRename(TokenCursor tokens)
    {
        tokens.Expect("rename");
        if (tokens.Accept("to"))
            return new TableAction.Rename(tokens.TakeName());
        var isConstraint = !tokens.Accept("column") && tokens.Accept("constraint");
        var former = tokens.TakeName();
        tokens.Expect("to");
        var name = tokens.TakeName();
        return isConstraint ? new TableAction.RenameConstraint(former, name) : new TableAction.RenameColumn(former, name);
    }

    private static TableAction.AlterPrimaryKey ParsePrimaryKey(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("using", "columns");
        var columns = tokens.TakeListInParentheses(static t => new IndexColumnSyntax(t.TakeName()));
        return new(new(null, IndexForm.PrimaryKey, columns, offset));
    }

    private static TableAction ParseAction(TokenCursor tokens)
    {
        if (StorageOptionParser.TryParseOfTable(tokens) is { } option)
            return option;
        if (tokens.Accept("add"))
            return ParseAdd(tokens);
        if (tokens.Accept("drop"))
            return ParseDrop(tokens);
        if (tokens.Accept("validate", "constraint"))
            return new TableAction.ValidateConstraint(tokens.TakeName());
        if (tokens.Accept("alter", "constraint"))
            return ParseAlterConstraint(tokens);
        if (TryParseTriggers(tokens) is { } triggers)
            return triggers;
        if (tokens.Accept("alter", "primary", "key"))
            return ParsePrimaryKey(tokens);
        if (tokens.Accept("alter", "column") || tokens.Accept("alter"))
            return ParseColumnAction(tokens, tokens.TakeName());
        if (tokens.Accept("set", "locality"))
            return new TableAction.SetLocality(CreateTableParser.ParseLocality(tokens));
        if (tokens.Accept("set", "survive") || tokens.Accept("survive"))
            return new TableAction.SetSurvival(CreateTableParser.ParseGoal(tokens));
        if (tokens.At("set", "(") || tokens.At("reset", "("))
        {
            tokens.Take();
            if (StorageParameterParser.ParseOfTable(tokens) is [{ Name: var name }, ..])
                throw SqlException.Unsupported($"changing the parameter {name.Text} in SQL", name.Offset);
            return new TableAction.WithoutEffect();
        }
        throw tokens.Current.Word is "set" or "enable" or "disable" or "force" or "no" or "inherit" or "of"
            or "not" or "attach" or "detach" or "options" or "configure"
            ? Unsupported("ALTER TABLE", tokens) : tokens.Unexpected();
    }

    // ENFORCED alone must not count as a change to the default timing.
    private static TableAction.AlterConstraint ParseAlterConstraint(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        if (tokens.Current.Word is "enforced" or "inherit" or "no")
            throw SqlException.Unsupported("ALTER CONSTRAINT with ENFORCED or INHERIT", tokens.Offset);
        return new(name, ForeignKeyParser.ParseAttributes(tokens, mayRepeat: true, mayBeUntested: false).Timing);
    }

    private static TableAction.SetTriggers? TryParseTriggers(TokenCursor tokens)
    {
        if (tokens.Accept("enable", "always", "trigger") || tokens.Accept("enable", "replica", "trigger"))
            return new TableAction.SetTriggers(tokens.TakeName(), IsDisabled: false) { IsForReplication = true };
        var isDisabled = tokens.Accept("disable", "trigger");
        if (!isDisabled && !tokens.Accept("enable", "trigger"))
            return null;
        return tokens.Accept("user") ? new TableAction.SetTriggers(Trigger: null, isDisabled) { KeepsForeignKeys = true }
            : new TableAction.SetTriggers(tokens.Accept("all") ? null : tokens.TakeName(), isDisabled);
    }

    private static TableAction ParseAdd(TokenCursor tokens)
    {
        if (ConstraintParser.AtTableConstraint(tokens))
        {
            var constraint = ConstraintParser.ParseOfTable(tokens, isAdded: true);
            return DumpNote.TryParseFollows(tokens) is { } follows
                ? new TableAction.SetLocality(new(LocalityForm.RegionalByRow, Name: null, follows.Offset) { Follows = follows })
                : new TableAction.AddConstraint(constraint);
        }
        tokens.Accept("column");
        var constraints = new List<ConstraintSyntax>();
        return new TableAction.AddColumn(tokens.Accept("if", "not", "exists"), ColumnParser.Parse(tokens, constraints), [.. constraints]);
    }

    private static TableAction ParseDrop(TokenCursor tokens)
    {
        var isConstraint = !tokens.Accept("column") && tokens.Accept("constraint");
        var (ifExists, name) = (tokens.Accept("if", "exists"), tokens.TakeName());
        var cascades = DefinitionParser.ParseCascade(tokens);
        return isConstraint ? new TableAction.DropConstraint(ifExists, name, cascades)
            : new TableAction.DropColumn(ifExists, name, cascades);
    }

    private static TableAction ParseColumnAction(TokenCursor tokens, Identifier column)
    {
        if (StorageOptionParser.TryParseOfColumn(tokens, column) is { } option)
            return option;
        if (tokens.Accept("type") || tokens.Accept("set", "data", "type"))
        {
            var (type, collation) = (TypeParser.Parse(tokens), CollationParser.TryParseClause(tokens));
            return new TableAction.SetType(column, type, collation, tokens.Accept("using") ? ExpressionParser.Parse(tokens) : null);
        }
        if (AtIdentityChange(tokens))
            return ParseIdentityChange(tokens, column);
        if (tokens.Accept("set", "default"))
            return new TableAction.SetDefault(column, ColumnParser.ParseWritten(tokens, ExpressionParser.Parse));
        if (tokens.Accept("drop", "default"))
            return new TableAction.SetDefault(column, null);
        if (tokens.Accept("set", "not", "null"))
            return new TableAction.SetNullable(column, IsNullable: false);
        if (tokens.Accept("drop", "not", "null"))
            return new TableAction.SetNullable(column, IsNullable: true);
        if (tokens.Accept("set", "not", "visible"))
            return new TableAction.SetHidden(column, IsHidden: true);
        if (tokens.Accept("set", "visible"))
            return new TableAction.SetHidden(column, IsHidden: false);
        if (tokens.Accept("add"))
            return new TableAction.AddIdentity(column, ColumnParser.ParseIdentity(tokens));
        if (tokens.Accept("drop", "identity"))
            return new TableAction.DropIdentity(column, tokens.Accept("if", "exists"));
        if (tokens.Accept("drop", "expression"))
            return new TableAction.DropExpression(column, tokens.Accept("if", "exists"));
        throw tokens.Current.Word is "set" or "reset" or "options" && !tokens.At("set", "not")
            ? Unsupported("ALTER COLUMN", tokens) : tokens.Unexpected();
    }

    private static bool AtIdentityChange(TokenCursor tokens) => tokens.At("restart") || (tokens.At("set")
        && tokens.Peek(1).Word is "generated" or "increment" or "minvalue" or "maxvalue" or "start" or "cache" or "cycle" or "no");

    private static TableAction.AlterIdentity ParseIdentityChange(TokenCursor tokens, Identifier column)
    {
        var (change, given) = (new TableAction.AlterIdentity(column, IsAlways: null, new()), new HashSet<string>(StringComparer.Ordinal));
        while (AtIdentityChange(tokens))
        {
            tokens.Accept("set");
            SequenceParser.NoteOption(tokens, given);
            change = tokens.Accept("generated") ? change with { IsAlways = ColumnParser.ParseAlways(tokens) }
                : change with { Options = SequenceParser.ParseOption(tokens, change.Options) };
        }
        return change;
    }

    private static SqlException Unsupported(string statement, TokenCursor tokens) =>
        Alternatives.Refusal($"{statement} … {tokens.Current.Text} {tokens.Peek(1).Word}".TrimEnd().ToUpperInvariant(), tokens.Offset);
}
