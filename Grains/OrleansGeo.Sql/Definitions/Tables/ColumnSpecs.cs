using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Converts the definition of a column: its type, its default and its sequence.</summary>
internal static class ColumnSpecs
{
    // Every node keeps all defaults in memory.
    private const int DefaultBytesMax = 64 * 1024;

    public static ColumnSpec Of(ColumnDefinition definition, TableDraft table)
    {
        var (name, offset) = (DefinitionNames.CheckedColumn(definition.Name), definition.Name.Offset);
        if ((table.HasRelation(definition.Type.Name) || table.Catalog.Resolve(TypeResolution.TableOf(definition.Type)) is not null)
            && IsUnknown(definition.Type, table.Catalog))
        {
            throw SqlException.Unsupported("the row type of a table", definition.Type.Offset);
        }

        var serial = SerialType(definition.Type);
        var type = TypeOf(serial is null ? definition.Type : definition.Type with { Name = serial }, definition.Collation, table.Catalog);
        var column = new ColumnSpec(name, type.Storage, definition.IsNullable ?? true) { Hidden = definition.IsHidden }
            .WithType(type.WithDomain);
        if (serial is null && definition.Identity is null)
        {
            return WithDefault(column, definition.Default, table);
        }

        if (definition.IsNullable == true || (serial is not null && definition is not { Default: null, Identity: null, Computed: null }))
        {
            throw new SqlException(SqlStates.SyntaxError, $"column \"{name}\" has a sequence, so it cannot have NULL or a default", offset);
        }

        column = column with { Nullable = false };
        return definition.Identity is { } identity ? WithIdentity(column, identity, table)
            : table.WithFreeSequenceName(column) with { Sequence = new(SequenceKind.Serial) };
    }

    private static bool IsUnknown(TypeSyntax syntax, DefinitionCatalog catalog)
    {
        try
        {
            _ = TypeResolution.Find(syntax, catalog);
            return false;
        }
        catch (SqlException error)
        {
            return error.State == SqlStates.UndefinedObject && SerialType(syntax) is null && !RegionColumns.IsRegionType(syntax);
        }
    }

    public static StoredType TypeOf(TypeSyntax syntax, TableSyntax? collation, DefinitionCatalog catalog)
    {
        var type = At(syntax.Offset, () =>
        {
            if (RegionColumns.IsRegionType(syntax))
            {
                throw SqlException.Unsupported("crdb_internal_region, other than for the region column of a new table,");
            }

            return StoredType.Declared(TypeResolution.Find(syntax, catalog));
        });
        if (catalog.HasAsciiCase)
        {
            CollationRules.RefuseCitextWithAsciiCase(type.Sql);
        }

        var element = type.Sql.Element ?? type.Sql;
        if (element is { Kind: TypeKind.Char, Length: null })
        {
            throw SqlException.Unsupported("bpchar without a length", syntax.Offset);
        }

        if (collation is null)
        {
            return type;
        }

        if (type.WithDomain.Domain is not null)
        {
            throw SqlException.Unsupported("a domain with a collation", collation.Offset);
        }

        return At(
            collation.Offset, () => type with { Sql = CollationRules.Declare(type.Sql, CollationResolution.Find(collation, catalog)) });
    }

    /// <summary>Returns a column with another default, or with none.</summary>
    public static ColumnSpec WithDefault(ColumnSpec column, WrittenExpression? written, TableDraft table)
    {
        var bound = written is null ? null : table.Binder.Bind(written, ExpressionPlace.OfDefault(RowLayout.TypeOf(column).Sql));
        return At(written?.Syntax.Offset ?? 0, () => WithDefault(column, bound, written?.Text ?? "", table));
    }

    /// <summary>Does the same for a tree without the cast to the type of the column. A constant is also stored as its value.</summary>
    /// <param name="column">The column.</param>
    /// <param name="bound">The tree, or null.</param>
    /// <param name="text">The text that it was written as; empty if that is not known.</param>
    /// <param name="table">The table.</param>
    public static ColumnSpec WithDefault(ColumnSpec column, Expression? bound, string text, TableDraft table)
    {
        column = column with { Default = null, DefaultFunction = null, UsedSequence = null, Tree = null };
        var type = RowLayout.TypeOf(column);
        switch (bound)
        {
            case null:
                return column;
            case NextValue { Link: { Part: ObjectUse.Whole } sequence } when type.Sql.IsInteger:
                return SequenceObjects.Using(column, sequence.Record, sequence.Name);
            case Call { Function.Name: "gen_random_uuid" } when type.Sql.Kind == TypeKind.Uuid:
                return column with { DefaultFunction = ColumnSpec.RandomUuid };
        }

        // A cast such as that from date to timestamptz takes the zone of the session that inserts.
        var assigned = SchemaExpressions.Assign(bound, type.Sql);
        var expression = new TableExpression(PlaceKind.Default, text, Tree: null, column);
        if (!assigned.IsImmutable() || assigned.Contains(static node => TimeUses.Of(node) != TimeUse.None))
        {
            return column.With(expression.With(bound, table: null, table.Binder.StoresTrees));
        }

        if (ValueOf(assigned, type, offset: null, table.Context) is not { IsNull: false } value)
        {
            return column with { DefaultFunction = type.WithDomain.Domain is null ? null : TableExpression.NullDefault };
        }

        // The value may be rounded, and the column may get a wider type.
        var isExact = bound is Constant constant && constant.Type.Format(constant.Value) == type.Sql.Format(type.ToSql(value, new()));
        var tree = isExact || !table.Binder.StoresTrees ? null : expression.With(bound, table: null, storesTree: true).Tree;
        return column with { Default = value, Tree = tree };
    }

    /// <summary>Evaluates an expression without columns, which has the type.</summary>
    public static Datum ValueOf(Expression expression, StoredType type, int? offset, EvaluationContext context) => At(offset, () =>
    {
        if (context.EvaluateBounded(ExpressionCompiler.Compile(expression, static _ => -1), []) is not { Bytes: <= DefaultBytesMax } value)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a value in a definition may take {DefaultBytesMax} bytes of memory");
        }

        return type.Store(value);
    });

    /// <summary>Returns a column without a sequence as an identity.</summary>
    public static ColumnSpec WithIdentity(ColumnSpec column, IdentitySyntax identity, TableDraft table)
    {
        RequireIdentityType(RowLayout.TypeOf(column).WithDomain, identity.Offset);
        column = identity.Name is { } name ? table.WithSequenceName(column, name) : table.WithFreeSequenceName(column);
        var kind = identity.IsAlways ? SequenceKind.Always : SequenceKind.ByDefault;
        return SequenceSpecs.IdentityOf(identity.Options, column, kind, table, identity.Offset);
    }

    public static void RequireIdentityType(SqlType type, int offset)
    {
        if (!type.IsInteger || type.Domain is not null)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "identity column type must be smallint, integer, or bigint", offset);
        }
    }

    private static string? SerialType(TypeSyntax type) => type.Name switch
    {
        "smallserial" or "serial2" or "serial" or "serial4" or "bigserial" or "serial8" when type.IsArray =>
            throw SqlException.Unsupported("an array of serial", type.Offset),
        "smallserial" or "serial2" => "int2",
        "serial" or "serial4" => "int4",
        "bigserial" or "serial8" => "int8",
        _ => null,
    };

    private static T At<T>(int? offset, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (SqlException error) when (offset is { } place)
        {
            throw error.At(place);
        }
    }
}
