using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Writes the statement that creates an equal table. Pure.</summary>
internal static class TablePrinter
{
    /// <summary>Returns the statement.</summary>
    /// <param name="table">The table.</param>
    /// <param name="omitsPublic">True to name the tables of public without their schema.</param>
    public static string Print(TableDescriptor table, bool omitsPublic = true)
    {
        var spec = FollowingKeys.ToShown(table.Spec);
        string[] parts =
        [
            .. spec.Columns.Select(column => ColumnOf(column, spec)),
            .. PrimaryKeys.HasRowId(spec) ? [] : new[] { $"{NameOf(PrimaryKeys.NameOfStored(spec))}PRIMARY KEY {ListOf(spec.PrimaryKey)}" },
            .. spec.Indexes.Where((_, i) => table.IndexStates[i].Phase == IndexPhase.Ready).Select(IndexOf),
            .. spec.Checks.Select(static check => $"{NameOf(check.Name)}CHECK ({Trimmed(check.Expression)})"),
            .. spec.ForeignKeys.Where(static key => !key.IsTentative)
                .Select(key => NameOf(key.Name) + ForeignKeyOf(key, TableOf(key.ReferencedTable, omitsPublic))),
        ];
        return $"CREATE TABLE {TableOf(spec.Name, omitsPublic)} (\n    {string.Join(",\n    ", parts)}\n) {ClausesOf(spec, omitsPublic)}";
    }

    /// <summary>Returns the clauses after the columns.</summary>
    public static string ClausesOf(TableSpec spec, bool omitsPublic = true)
    {
        var parameters = string.Join(", ", ParametersOf(spec).Where(static one => one.Value is not (null or ""))
            .Select(static one => $"{one.Name} = {Identifiers.QuoteText(one.Value!)}"));
        return (parameters.Length == 0 ? "" : $"WITH ({parameters}) ")
            + $"LOCALITY {LocalityOf(spec.Locality, omitsPublic)}"
            + (spec.Survive is { } goal ? $" SURVIVE {(goal == SurvivalGoal.Region ? "REGION" : "ZONE")} FAILURE" : "");
    }

    public static string LocalityOf(TableLocality locality, bool omitsPublic = true) => locality switch
    {
        TableLocality.Regional { Region: var region } => $"REGIONAL BY TABLE IN {(region is null ? "PRIMARY REGION" : Name(region))}",
        TableLocality.RegionalByRow byRow => $"REGIONAL BY ROW AS {Name(byRow.Column)}"
            + (byRow.Follows is { } parent ? $" {FollowsOf(parent.Columns, TableOf(parent.Table, omitsPublic))}" : ""),
        _ => "GLOBAL",
    };

    public static string FollowsOf(ImmutableArray<string> columns, string parent) => $"FOLLOWS {parent} {ListOf(columns)}";

    /// <summary>Returns the condition of a case that has tests.</summary>
    public static string ConditionOf(RegionCase one, TableSpec table) => string.Join(" AND ", one.When.Select(test =>
    {
        var column = table.Columns.First(column => column.Name == test.Column);
        return $"{Name(column.Name)} IN ({string.Join(", ", test.Among.Select(value => LiteralOf(value, column)))})";
    }));

    /// <summary>Returns a foreign key without its name, as PostgreSQL prints it.</summary>
    public static string ForeignKeyOf(ForeignKeySpec key, string parent) =>
        $"FOREIGN KEY {ListOf(key.Columns)} REFERENCES {parent}{ListOf(key.ReferencedColumns)}"
        + $"{ActionOf("UPDATE", key.OnUpdate)}{ActionOf("DELETE", key.OnDelete)}{(key.IsDeferrable ? " DEFERRABLE" : "")}"
        + $"{(key.IsInitiallyDeferred ? " INITIALLY DEFERRED" : "")}{(key.Valid ? "" : " NOT VALID")}";

    private static string ActionOf(string change, ForeignKeyAction action) =>
        action == ForeignKeyAction.NoAction ? "" : $" ON {change} {DefinitionTexts.KeywordsOf(action)}";

    private static string ColumnOf(ColumnSpec column, TableSpec table)
    {
        var type = RowLayout.TypeOf(column).WithDomain;
        var isSerial = column.Sequence == new ColumnSequence(SequenceKind.Serial);
        var name = !isSerial ? type.Collation is { } collation ? $"{type} COLLATE {collation.QuotedName}" : type.QualifiedName
            : type.Kind switch { TypeKind.SmallInt => "smallserial", TypeKind.Integer => "serial", _ => "bigserial" };
        var source = column switch
        {
            { Sequence: not null } => isSerial ? "" : IdentityOf(column),
            { GeneratedAs: { } expression } => $" GENERATED ALWAYS AS ({Trimmed(expression)}) STORED",
            { DefaultFunction: { } function } => $" DEFAULT {DefaultOf(Trimmed(function))}",
            { Tree: not null } =>
                $" DEFAULT {DefaultOf(new DefinitionPrinter(static _ => "", PrintStyle.Plain).Print(RowDefaults.TreeOf(column)!))}",
            { Default: { IsNull: false } value } => $" DEFAULT {LiteralOf(value, column)}",
            _ when table.Locality is TableLocality.RegionalByRow { As: { } rule } byRow && byRow.Column == column.Name =>
                $" GENERATED ALWAYS AS ({RuleOf(rule, table)}) STORED",
            _ => "",
        };
        return $"{Name(column.Name)} {name}{(column.Hidden ? " NOT VISIBLE" : "")}{(column.Nullable ? "" : " NOT NULL")}{source}";
    }

    private static string IdentityOf(ColumnSpec column)
    {
        var (sequence, (min, max, cycles)) = (column.Sequence!, SequenceCounter.LimitsOf(column));
        var (start, increment, highest) = (sequence.Start, sequence.Increment, SequenceCounter.MaxOf(SequenceCounter.TypeOf(column)));
        var options = (start == 1 ? "" : $" START WITH {start}") + (increment == 1 ? "" : $" INCREMENT BY {increment}")
            + (min == (increment > 0 ? 1 : ~highest) ? "" : $" MINVALUE {min}")
            + (max == (increment > 0 ? highest : -1) ? "" : $" MAXVALUE {max}") + (cycles ? " CYCLE" : "")
            + (sequence.Cache is { } cache ? $" CACHE {cache}" : "");
        return $" GENERATED {(sequence.Kind == SequenceKind.Always ? "ALWAYS" : "BY DEFAULT")} AS IDENTITY"
            + (options.Length == 0 ? "" : $" ({options[1..]})");
    }

    /// <summary>Returns an expression as it can follow DEFAULT. A keyword would end it there, so it then gets parentheses.</summary>
    public static string DefaultOf(string text) =>
        Lexer.Split(text).Exists(static token => token.Word is "not" or "and" or "or" or "is" or "isnull" or "notnull" or "between" or "in"
            or "like" or "ilike" or "at" or "collate") ? $"({text})" : text;

    /// <summary>Returns an expression without a comment at its end, which would hide the rest of its line.</summary>
    public static string Trimmed(string expression) => expression[..Lexer.Split(expression)[^2].End];

    /// <summary>Returns the expression that computes the region.</summary>
    public static string RuleOf(RegionRule rule, TableSpec table) => rule.Cases is [var only] ? Identifiers.QuoteText(only.Region)
        : "CASE "
            + string.Concat(rule.Cases[..^1].Select(one => $"WHEN {ConditionOf(one, table)} THEN {Identifiers.QuoteText(one.Region)} "))
            + $"ELSE {Identifiers.QuoteText(rule.Cases[^1].Region)}"
            + $"{(RegionTypes.EnumOf(table, table.Locality) is { } type ? $"::{type.Identity.QualifiedName}" : "")} END";

    /// <summary>Returns the words after a part of an index, without those that are implied.</summary>
    public static string OrderOf(IndexOrder order) => order switch
    {
        (IsDescending: true, HasNullsFirst: true) => " DESC",
        (IsDescending: true, HasNullsFirst: false) => " DESC NULLS LAST",
        (IsDescending: false, HasNullsFirst: true) => " NULLS FIRST",
        _ => "",
    };

    private static string IndexOf(IndexSpec index)
    {
        var head = index.Role switch
        {
            IndexRole.PrimaryKey => $"{NameOf(index.Name)}PRIMARY KEY",
            IndexRole.Unique => $"{NameOf(index.Name)}UNIQUE",
            _ => $"{(index.Unique ? "UNIQUE " : "")}INDEX {Name(index.Name)}",
        };
        var keys = index.Columns.Select((element, i) => ElementOf(element) + OrderOf(index.OrderAt(i)));
        var (nulls, isConstraint) = (index.NullsNotDistinct ? " NULLS NOT DISTINCT" : "", index.Role != IndexRole.Index);
        return $"{head}{(isConstraint ? nulls : "")} ({string.Join(", ", keys)})"
            + (index.Storing.IsEmpty ? "" : $" INCLUDE {ListOf(index.Storing)}") + (isConstraint ? "" : nulls)
            + (index.Predicate is null ? "" : $" WHERE {index.Predicate}");
    }

    private static (string Name, string? Value)[] ParametersOf(TableSpec table) =>
    [
        (StorageParameter.ExpireColumn, table.Expiry?.Column),
        (StorageParameter.ExpireAfter, $"{(long?)table.Expiry?.After.TotalSeconds}"),
        (StorageParameter.KeepVersions, $"{(long?)table.KeepVersions?.TotalSeconds}"),
        (StorageParameter.Failover, string.Join(',', table.Failover)),
        (StorageParameter.Except, string.Join(',', (table.Locality as TableLocality.Global)?.Except ?? [])),
        (StorageParameter.Rehome, (table.Locality as TableLocality.RegionalByRow)?.Rehome switch
        {
            RehomePolicy.OnWrite => "on-write",
            RehomePolicy.OnAccess => "on-access",
            _ => null,
        }),
    ];

    public static string LiteralOf(Datum value, ColumnSpec column)
    {
        var type = RowLayout.TypeOf(column);
        var text = type.Sql.Format(type.ToSql(value, new()));
        return type.Sql.Kind == TypeKind.Boolean ? value.AsBool() ? "true" : "false"
            : type.Sql.IsInteger || (type.Sql.Kind == TypeKind.Numeric && !value.IsNonFiniteNumber) ? text
            : Identifiers.QuoteText(text);
    }

    private static string NameOf(string? constraint) => constraint is null ? "" : $"CONSTRAINT {Name(constraint)} ";

    private static string ListOf(ImmutableArray<string> columns) => $"({string.Join(", ", columns.Select(Name))})";

    private static string ElementOf(string element) =>
        IndexSpec.IsExpression(element) ? element : IndexExpressions.TextOf(element) ?? Name(IndexSpec.ColumnOf(element));

    private static string TableOf(string stored, bool omitsPublic) =>
        (QualifiedNames.SchemaOf(stored) is var schema && schema == QualifiedNames.Public && omitsPublic ? "" : $"{Name(schema)}.")
        + Name(QualifiedNames.LocalOf(stored));

    private static string Name(string name) => Identifiers.Quote(name);
}
