using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the types of parameters, results and variables. They can also be polymorphic, or those of a column or a row.</summary>
internal static class DeclaredTypes
{
    public static SqlType Bind(DeclaredType declared, ISqlCatalog catalog)
    {
        if (declared.Type is not { } type)
            return declared.IsOfColumn ? OfColumn(declared, catalog) : OfRow(TableOf(declared.Name, declared.Offset), catalog);
        if (!type.IsArray && FindPseudoType(type.Name) is { } pseudo)
            return pseudo;
        try
        {
            return ExpressionBinder.BindType(type, ScopeOf(catalog));
        }
        catch (SqlException)
            when (declared.Name.Length is 1 or 2 && TableResolution.TryFind(TableOf(declared.Name, 0), catalog) is not null)
        {
            var row = OfRow(TableOf(declared.Name, declared.Offset), catalog);
            return type.IsArray ? row.ToArray() : row;
        }
    }

    /// <summary>Returns the types of the parameters of a routine. As in PostgreSQL, they have no modifiers.</summary>
    public static ImmutableArray<SqlType> OfParameters(RoutineSyntax routine, ISqlCatalog catalog) =>
        [.. routine.Parameters.Select(one => InSignature(Bind(one.Type, catalog)))];

    /// <summary>Returns the type of the value of a routine, or of each of its rows.</summary>
    public static SqlType OfResult(RoutineSyntax routine, ImmutableArray<SqlType> parameters, ISqlCatalog catalog)
    {
        ImmutableArray<RecordField> outputs =
        [
            .. routine.Parameters.Zip(parameters).Where(static one => one.First.IsOutput)
                .Select(static (one, i) => new RecordField(one.First.Name ?? $"column{i + 1}", one.Second)),
        ];
        if (routine.IsProcedure || outputs.Length > 1)
            return new RecordShape(outputs).ToType();
        return outputs is [var only] ? only.Type : InSignature(Bind(routine.Result!, catalog));
    }

    /// <summary>Returns a name that means the same type on every search path.</summary>
    public static string TextOf(DeclaredType declared, ISqlCatalog catalog)
    {
        if (declared.Type is { IsArray: false, Name: var name } && FindPseudoType(name) is not null)
            return name;
        var type = InSignature(Bind(declared, catalog));
        if (!type.HasRecords || (type.Element ?? type).Shape is null)
            return type.Definition is null ? type.Name : type.QualifiedName;
        var table = TableResolution.Find(TableOf(declared.Name, declared.Offset), catalog);
        return $"{Identifiers.Quote(table.Schema)}.{Identifiers.Quote(table.LocalName)}{(type.Element is null ? "" : "[]")}";
    }

    public static bool IsPolymorphic(SqlType type) => type.Kind > TypeKind.Any;

    private static SqlType InSignature(SqlType type) => type.Domain is null ? type.Plain : type;

    private static Scope ScopeOf(ISqlCatalog catalog) => Scope.Outermost(new(catalog, [], new()));

    private static SqlType? FindPseudoType(string name) => name switch
    {
        "void" => SqlType.Void,
        "record" or "trigger" => SqlType.Record,
        "anyelement" => SqlType.AnyElement,
        "anyenum" => SqlType.AnyEnum,
        "anyarray" => SqlType.AnyArray,
        "anynonarray" => SqlType.AnyNonArray,
        "anycompatible" => SqlType.AnyCompatible,
        "anycompatiblearray" => SqlType.AnyCompatibleArray,
        "refcursor" or "event_trigger" or "anyrange" or "anycompatiblerange" or "anycompatiblenonarray" or "internal" or "cstring" =>
            throw SqlException.Unsupported($"the type {name}"),
        _ => null,
    };

    private static TableSyntax TableOf(ImmutableArray<Identifier> name, int offset) => name switch
    {
        [var table] => new(Schema: null, table, offset),
        [var schema, var table] => new(schema, table, offset),
        _ => throw new SqlException(SqlStates.SyntaxError, "the name before % is not that of a table, a column or a variable", offset),
    };

    private static SqlType OfRow(TableSyntax table, ISqlCatalog catalog)
    {
        var scope = ScopeOf(catalog);
        return RowBinder.BindWholeRow(FromBinder.Bind(table, scope).Relations[0], scope, table.Offset).Type;
    }

    private static SqlType OfColumn(DeclaredType declared, ISqlCatalog catalog)
    {
        var scope = ScopeOf(catalog);
        var relations = FromBinder.Bind(TableOf(declared.Name[..^1], declared.Offset), scope).Relations;
        return NameResolution.BindColumn(new([], declared.Name[^1], declared.Offset), scope with { Relations = relations }).Type;
    }
}
