using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Binds the expressions of a statement of DDL, with its catalog and its session. That happens only here: the trees have the ids of the
/// functions, sequences and types that their names mean now.
/// </summary>
internal sealed class DefinitionBinder(DefinitionCatalog catalog, EvaluationContext context)
{
    // An ordinary expression has fewer nodes than characters.
    private const int NodesPerCharMax = 8;
    private const int FreeNodes = 1_024;

    private readonly StoreCatalog _names = catalog.ForQueries();

    /// <summary>The functions that the expressions so far have named. An index has their bodies instead of their calls.</summary>
    public List<ObjectLink> Functions { get; } = [];

    /// <summary>True if a value for existing rows calls lastval.</summary>
    public bool ReadsLastValue { get; private set; }

    /// <summary>False while nodes may be running that read only the texts of expressions.</summary>
    public bool StoresTrees => catalog.Version >= ClusterVersion.Fourth;

    /// <summary>Returns a new expression of a table as the catalog stores it, and its tree.</summary>
    /// <exception cref="SqlException">It is wrong.</exception>
    public (TableExpression Stored, Expression Bound) Store(
        WrittenExpression written, PlaceKind kind, TableSpec table, ColumnSpec? column = null)
    {
        var expression = new TableExpression(kind, written.Text, Tree: null, column);
        var bound = Bind(written, expression.PlaceIn(table));
        return (expression.With(bound, table, StoresTrees), bound);
    }

    /// <summary>Returns the tree of an expression that is to be stored.</summary>
    /// <exception cref="SqlException">It is wrong, or far larger than its text, as nested BETWEENs are.</exception>
    public Expression Bind(WrittenExpression written, ExpressionPlace place)
    {
        SchemaExpressions.RefuseSubqueries(written.Text, place.Name, written.Syntax.Offset);
        var (bound, max) = (Bind(written.Syntax, place), FreeNodes + (NodesPerCharMax * written.Text.Length));
        if (!(place.IsOfIndex && Functions.Count > 0) && !bound.HasAtMostNodes(max))
        {
            throw new SqlException(
                SqlStates.TooComplex, $"the expression expands to more than {max} parts; nest it less deeply", written.Syntax.Offset);
        }

        return bound;
    }

    /// <summary>Refuses a value for existing rows that DDL cannot compute.</summary>
    public void CheckForExistingRows(Expression? value, int offset)
    {
        ReadsLastValue |= value?.Contains(static node => node is SequenceValue { IsLast: true }) == true;

        // It computes them with the search path of a new session.
        if (catalog.Path.Key != SearchPath.Public.Key && value?.Contains(SessionFunctions.ReadsPath) == true)
        {
            throw SqlException.Unsupported("a value for existing rows that depends on the search path", offset);
        }
    }

    /// <summary>Returns the tree of any expression.</summary>
    /// <exception cref="SqlException">It is wrong.</exception>
    public Expression Bind(ExpressionSyntax syntax, ExpressionPlace place)
    {
        var statement = new BindingContext(_names, [], context) { IsForDefinition = true };
        var bound = SchemaExpressions.Bind(syntax, place, statement);
        if (place.IsOfIndex && bound.OwnCollations().Any())
        {
            throw SqlException.Unsupported($"a collation of CREATE COLLATION in an {place.Name}", syntax.Offset);
        }

        Functions.AddRange(statement.Routines.Select(call => LinkTo(call.Routine)));
        var linked = bound.RewriteUp(node => node switch
        {
            RoutineCall { Target: var target } call => new FunctionCall(
                LinkTo(target.Routine), target.ParameterTypes,
                target.Routine.Syntax.Parameters.Any(static one => one.Mode == ParameterMode.Variadic), call.Arguments, call.Type)
            {
                Defaults = call.Defaults,
            },
            SequenceCall { Field: SequenceField.Lastval } => SequenceValue.Last,
            SequenceCall { Field: null, Arguments.IsEmpty: true } next => new NextValue(LinkTo(next)),
            SequenceCall call => new SequenceValue(LinkTo(call), call.Arguments),
            Call { Function.Name: "field", Arguments: [{ Type.Shape.Table: not null } row, Constant number] } =>
                new RowField(LinkTo(row.Type.Shape!, (int)number.Value.AsInt64 - 1), [row], node.Type),
            _ => node,
        });
        CheckForExistingRows(place.Kind == PlaceKind.Conversion ? linked : null, syntax.Offset);
        return linked;
    }

    private static ObjectLink LinkTo(SequenceCall next)
    {
        var record = StoreCatalog.InfoOf(next.Table);
        return next.Table.IsSequence ? new(LinkKind.Sequence, record.Id, Part: 0, record.Spec.Name)
            : SerialLinks.To(record, record.Spec.Columns[next.Column].Name);
    }

    private ObjectLink LinkTo(RecordShape row, int position)
    {
        var record = row.Source is { } name && catalog.HasTable(name) ? catalog.InfoOf(name) : null;
        if (record is null || TableFields.Of(record).FirstOrDefault(one => one.Name == row.Fields[position].Name) is not { } column)
        {
            throw SqlException.Unsupported("a field of a row of a system table, or of a column that the same statement creates,");
        }

        return new(LinkKind.Column, record.Identity, column.Id, column.Name);
    }

    private ObjectLink LinkTo(SqlRoutine routine) => new(
        LinkKind.Function, _names.RecordOfRoutines(routine.Schema, routine.Syntax.Name)!.Identity, routine.Id,
        QualifiedNames.Join(routine.Schema, routine.Syntax.Name));
}
