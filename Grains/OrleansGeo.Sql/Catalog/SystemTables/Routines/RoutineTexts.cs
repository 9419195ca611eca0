using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <inheritdoc cref="IRoutineTexts"/>
internal sealed class RoutineTexts(CatalogRoutine routine, CatalogSnapshot catalog) : IRoutineTexts
{
    public bool IsVisible => Overloads.Contains(routine.Oid);

    public string Name => NameOf(hasSchema: !Overloads.SequenceEqual([routine.Oid]));

    public string Signature => $"{NameOf(hasSchema: !IsVisible)}({string.Join(',', routine.Inputs.Select(one => Show(one.Type).Text))})";

    public string? Result => routine.Syntax.IsProcedure ? null : RoutinePrinter.ResultOf(Shown);

    public string Definition
    {
        get
        {
            if (routine.Syntax.Aggregate is not null)
            {
                throw new SqlException(SqlStates.WrongObjectType, $"\"{routine.Syntax.Name}\" is an aggregate function");
            }

            return RoutinePrinter.Print(Shown, catalog.Path.MeansTemporary(routine.Schema) ? TemporaryNames.Alias : routine.Schema);
        }
    }

    private IEnumerable<long> Overloads => catalog.Objects.Routines.OnPath(routine.Syntax.Name, catalog.Path).Select(static one => one.Oid);

    private RoutineSyntax Shown => routine.Syntax with
    {
        Parameters =
            [.. routine.Syntax.Parameters.Select(one => one with { Type = Show(one.Type), DefaultText = DefaultOf(one, catalog) })],
        Result = Show(routine.Result),
    };

    /// <summary>Returns the default of a parameter, or null.</summary>
    public static string? DefaultOf(RoutineParameter parameter, CatalogSnapshot catalog)
    {
        if (parameter.DefaultText is not { } text)
        {
            return null;
        }

        if (parameter.BoundDefault is { } bound)
        {
            return DefinitionTexts.Of(TableExpression.OfParameter(tree: null), bound, DefinitionTexts.PrinterOfValues(catalog), catalog);
        }

        if (catalog.IsForDump)
        {
            return catalog.WithTypesOnPath(DumpCatalog.Qualified(text, catalog.Objects.ExtensionSchema));
        }

        try
        {
            var type = parameter.Default is CastSyntax cast ? SchemaExpressions.TypeOf(cast.Type)
                : SignatureType.Of(parameter.Type, catalog).Row?.Type ?? SqlType.Record;
            return Lexer.Split(text) is [{ Kind: TokenKind.Number }, _] or [{ Text: "-" }, { Kind: TokenKind.Number }, _]
                ? DefinitionTexts.PrinterOfValues(catalog).Print(Constant.Number(text))
                : DefinitionTexts.OfDefault(text, type.WithoutDomain, catalog);
        }
        catch (SqlException)
        {
            // Unlike the default of a column, it can name any object of the database.
            return text;
        }
    }

    public string DescribeParameters(bool withDefaults) => RoutinePrinter.ParametersOf(Shown, withDefaults);

    private string NameOf(bool hasSchema) =>
        (hasSchema ? $"{Identifiers.Quote(routine.Schema)}." : "") + Identifiers.Quote(routine.Syntax.Name);

    private DeclaredType Show(DeclaredType type) => type with { Text = SignatureType.Of(type, catalog).Text };
}
