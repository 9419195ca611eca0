using OrleansGeo.Schema;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Plans ALTER COLUMN … TYPE. If the stored values can stay, the store only tests whether they fit. Otherwise the rows are rewritten.
/// </summary>
internal sealed class TypePlanner(TableEditor editor, TableAction.SetType set)
{
    private const int ShortDigitsMax = 28;

    private readonly ColumnSpec _column = editor.Table.ColumnOf(set.Column);
    private readonly StoredType _to = ColumnSpecs.TypeOf(set.Type, set.Collation, editor.Table.Catalog);

    private StoredType From => field ??= RowLayout.TypeOf(_column);

    private int Offset => set.Type.Offset;

    private bool DecidesRegion => editor.Table.ComputesRegionFrom(_column.Name)
        || (editor.Table.Spec.Locality as TableLocality.RegionalByRow)?.Column == _column.Name;

    private bool IsInForeignKey => editor.Table.Spec.ForeignKeys.Any(key => key.Columns.Contains(_column.Name))
        || editor.Before.Referrers.Any(one => one.ColumnIds.Contains(editor.Before.ColumnIds[editor.Before.IndexOf(_column.Name)]));

    // As in PostgreSQL, the sequence of an identity gets the new type, and that of a serial does not.
    private bool ResetsSequenceType => _column is { SequenceType: not null, Sequence.Kind: not SequenceKind.Serial };

    private bool MayRound => !_to.Holds(From);

    // Reads add the zeros of a declared scale. Without a rewrite, only a short number can get them as a part of its stored form.
    private bool LosesScaleOfLongNumbers => From.Sql is { Kind: TypeKind.Numeric, Precision: > ShortDigitsMax }
        && _to.Sql is { Kind: TypeKind.Numeric, Scale: null } && !editor.Table.Spec.PrimaryKey.Contains(_column.Name);

    public void Add()
    {
        GeneratedColumnEditor.CheckTypeChange(editor.Table, set, _to.Sql);
        if (_column.Sequence is { Kind: not SequenceKind.Serial })
        {
            ColumnSpecs.RequireIdentityType(_to.WithDomain, Offset);
        }

        if (set.Using is null && !Conversions.Exists(From.Sql, _to.Sql, CastContext.Assignment))
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"column \"{_column.Name}\" cannot be cast automatically to type {_to.Sql.Name}", Offset);
        }

        var conversion = BindConversion();
        if (!editor.Rewrite.TryNoteConversion(_column.Name, conversion))
        {
            throw new SqlException(SqlStates.FeatureNotSupported, $"cannot alter type of column \"{_column.Name}\" twice", Offset);
        }

        // The rows would be converted with the settings of the session, and the literals of a check with the defaults.
        var usesSettings = conversion.Contains(editor.Table.Context.Times.Affects);
        if (usesSettings && From.Sql.Kind != _to.Sql.Kind && editor.IsChecked(_column.Name))
        {
            throw SqlException.Unsupported("a change of a checked column that depends on TimeZone, DateStyle or IntervalStyle", Offset);
        }

        if (usesSettings && From.Sql.Kind != _to.Sql.Kind && editor.Table.Spec.Indexes.Any(index => index.Inputs.Contains(_column.Name)))
        {
            throw SqlException.Unsupported(
                "a change of a column in a computed index that depends on TimeZone, DateStyle or IntervalStyle", Offset);
        }

        RequireUnused();
        RequireSameArguments();
        ForeignKeyEditor.Recreate(editor, _column.Name);
        var next = Converted();
        if (KeepsStoredValues() && !(editor.Plan.PrefersRewrite && MayRound) && !usesSettings && !LosesScaleOfLongNumbers
            && KeepsFormOfDefault(next))
        {
            AddInPlace();
        }
        else
        {
            AddRewrite();
        }

        editor.Table.SetColumn(next);
    }

    // Without a rewrite, the catalog converts the default itself. It cannot turn a constant into an expression, or give it a tree.
    private bool KeepsFormOfDefault(ColumnSpec next) => (next.DefaultFunction is null) == (_column.DefaultFunction is null)
        && next.UsedSequence == _column.UsedSequence && (next.Default is null || _column.Tree is not null || !IsRounded(next));

    private bool IsRounded(ColumnSpec next) => next.Default != DatumWidening.To(_to.Storage, _column.Default ?? Datum.Null);

    // As in PostgreSQL, this holds also if the type stays.
    private void RequireUnused()
    {
        var id = editor.Before.ColumnIds.ElementAtOrDefault(editor.Before.IndexOf(_column.Name));
        var uses = editor.Table.Catalog.Objects.UsesOf(editor.Before.Identity).Where(static one => !one.Use.IsOfSerial);
        if (uses.FirstOrDefault(one => one.Use.Part == id) is ({ } user, var use))
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported, $"cannot alter type of a column used by {ObjectUses.DescribeUser(user, use)}", Offset);
        }
    }

    // An index has the body of its function, with the columns in place of the parameters. The body would then compute with the new type.
    private void RequireSameArguments()
    {
        var computesAlike = From.Sql.Plain == _to.Sql.Plain
            || (From.Sql.SharesBehaviorWith(_to.Sql) && (From.Sql.IsString || (From.Sql.IsInteger && !MayRound)));
        if (!computesAlike
            && editor.Table.Spec.Indexes.FirstOrDefault(one => !one.Functions.IsEmpty && one.Inputs.Contains(_column.Name)) is { } index)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"cannot alter type of column \"{_column.Name}\" to {_to.Sql.Name} because index \"{index.Name}\" calls a function; "
                + "drop the index first, and create it again afterwards",
                Offset);
        }
    }

    private Expression BindConversion()
    {
        var before = editor.Before.Spec;
        var value = editor.Table.Binder.Bind(
            set.Using ?? new ColumnSyntax([], set.Column, set.Column.Offset),
            new(PlaceKind.Conversion, before.Name, TableExpression.ColumnsOf(before), _to.Sql));
        return SchemaExpressions.Assign(value, _to.Sql);
    }

    // Keys and index entries have the encoding of their type, and an expression of an index may get another meaning.
    private bool KeepsStoredValues() => _column.GeneratedAs is null && !ResetsSequenceType
        && (set.Using is not { } conversion || IsPlain(conversion))
        && Conversions.Exists(From.Sql, _to.Sql, CastContext.Assignment)
        && (From == _to || !editor.Table.Spec.Indexes.Any(index => index.Inputs.Contains(_column.Name)))
        && RowLayout.Of(editor.Before).Constraints.Calling?.Tests(editor.Before.IndexOf(_column.Name)) != true
        && (Collation.HaveSameKeys(From.Sql, _to.Sql) || !editor.IsIndexed(_column.Name))
        && (From.Storage == _to.Storage || (DatumWidening.Widens(From.Storage, _to.Storage)
            && !editor.Table.Spec.PrimaryKey.Contains(_column.Name) && !editor.IsIndexed(_column.Name) && !DecidesRegion
            && !editor.Table.Spec.ForeignKeys.Any(key => key.Columns.Contains(_column.Name)) && _column.Sequence is null));

    // A cast cuts a text that is too long, where an assignment refuses it.
    private bool IsPlain(ExpressionSyntax conversion) => conversion is CastSyntax cast
        ? IsColumn(cast.Operand) && TypeResolution.Find(cast.Type, editor.Table.Catalog) is { Domain: null } type
            && type.Plain == _to.Sql.Plain
            && (cast.Type.Modifiers.IsEmpty
                || (type == _to.Sql.WithCollation(null) && !(MayRound && (type.Element ?? type).IsString)))
        : IsColumn(conversion);

    private bool IsColumn(ExpressionSyntax value) =>
        value is ColumnSyntax { Qualifier.IsEmpty: true } named && named.Name.Text == _column.Name;

    private void AddInPlace()
    {
        var name = _column.Name;
        editor.FreeColumn(name);
        var call = TypeChanges.RequestFor(editor.Table.Name, _column.WithType(_to.WithDomain));
        editor.Plan.Add(editor.SubcommandOf(call, now => now.Spec.Columns.Any(one => one.Name == name && one.SqlType == call.SqlType)));
        editor.Plan.MayRound |= MayRound;
        if (From.Storage != _to.Storage)
        {
            editor.Alter(new TableAlteration.DropFormerType(name));
        }

        if (From.Sql.Kind == TypeKind.Char && _to.Sql.Kind != TypeKind.Char)
        {
            ForeignKeyEditor.ValidateReferrers(editor, name);
        }
    }

    private void AddRewrite()
    {
        var change = $"a change from {From.Sql.Name} to {_to.Sql.Name}";
        var use = DecidesRegion ? "that decides the region of a row" : PrimaryKeys.IsRowId(_column) ? "that is a generated rowid" : null;
        if (use is not null)
        {
            throw SqlException.Unsupported($"{change} that converts the values of a column {use}", Offset);
        }

        // A real is stored by its printed digits, so it would find a parent that no join finds.
        if (From.Storage == _to.Storage && (From.Sql == SqlType.Real) != (_to.Sql == SqlType.Real) && IsInForeignKey)
        {
            throw SqlException.Unsupported($"{change} of a column in a foreign key", Offset);
        }

        editor.Rewrite.IsNeeded = true;
    }

    // As in PostgreSQL, USING does not apply to the default, and the default keeps its expression.
    private ColumnSpec Converted()
    {
        var next = _column.WithType(_to.WithDomain) with { Type = _to.Storage };
        next = ResetsSequenceType ? next with { SequenceType = null } : next;
        if (_column.Sequence is not null && !_to.Sql.IsInteger && Conversions.Exists(From.Sql, _to.Sql, CastContext.Assignment))
        {
            throw SqlException.Unsupported($"a serial column of the type {_to.Sql.Name}", Offset);
        }

        if (_column is { Default: null, DefaultFunction: null or TableExpression.NullDefault, Sequence: null })
        {
            return next;
        }

        var value = _column is { Default: { } constant, Tree: null } ? new Constant(From.ToSql(constant, new()), From.Sql.Plain)
            : RowDefaults.TreeOf(_column);
        if (!Conversions.Exists(value?.Type ?? From.Sql, _to.Sql, CastContext.Assignment))
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"default for column \"{_column.Name}\" cannot be cast automatically to type {_to.Sql.Name}",
                Offset);
        }

        return value is null ? next : ColumnSpecs.WithDefault(next, value, _column.DefaultFunction ?? "", editor.Table);
    }
}
