using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>The variables of one call. Their memory counts until it is disposed.</summary>
internal sealed class Frame(Code code, CodeState state) : IDisposable
{
    private readonly TypedValue[] _slots = new TypedValue[code.SlotCount];
    private long _bytes;

    /// <summary>The number of rows of the last statement.</summary>
    public long RowCount { get; set; }

    /// <summary>Gives a variable a type, and a value of that type.</summary>
    public void Define(Variable variable, SqlType type, SqlValue value = default)
    {
        Hold(value.Bytes - _slots[variable.Slot].Value.Bytes);
        state.Context.WorkBytes += value.Bytes;
        _slots[variable.Slot] = new(type, value);
    }

    /// <summary>Defines the variables that a call has beside its parameters: its result, FOUND, and those of a trigger.</summary>
    public void DefineImplicit(BoundRoutine call)
    {
        Define(code.Given.Last(static one => one.Name == CodeParser.ResultName), call.Result);
        SetFound(false);
        foreach (var variable in code.Given)
        {
            if (call.TriggerVariables?.GetValueOrDefault(variable.Name) is { } given)
            {
                Define(variable, given.Type, given.Value);
            }
        }
    }

    /// <summary>Counts further memory of the call, or releases it.</summary>
    public void Hold(long bytes)
    {
        state.Reserve(bytes);
        _bytes += bytes;
    }

    public SqlType TypeOf(Variable variable) => _slots[variable.Slot].Type;

    public void SetFound(bool isFound) => Define(code.Found, SqlType.Boolean, SqlValue.Boolean(isFound));

    /// <summary>Returns a value. A missing field has one of the types that <see cref="VariableNames"/> names.</summary>
    public TypedValue Read(Place place)
    {
        var slot = _slots[place.Variable.Slot];
        if (place.Field is null)
        {
            return WithShape(slot);
        }

        var (shape, position) = FindField(slot, place.Field);
        if (position < 0)
        {
            return new(shape is null && slot.Type.Kind == TypeKind.Record ? VariableNames.Unassigned : VariableNames.MissingField, default);
        }

        return WithShape(new(shape!.Fields[position].Type, slot.Value.IsNull ? default : RecordValue.Of(slot.Value).Values[position]));
    }

    public void Assign(Place place, TypedValue given)
    {
        var (variable, slot) = (place.Variable, _slots[place.Variable.Slot]);
        var value = place.Field is null ? Assignments.Convert(given, slot.Type, state.Context) : WithField(place, slot, given);
        if (value.IsNull && variable.IsNotNull)
        {
            throw new SqlException(SqlStates.NullNotAllowed, $"the variable \"{variable.Name}\" is NOT NULL, and cannot be null");
        }

        Define(variable, slot.Type, value);
    }

    /// <summary>Assigns a row to one record, or its values to other variables.</summary>
    public void Assign(ImmutableArray<Place> targets, RecordShape shape, SqlValue[] row)
    {
        if (targets is [{ Field: null } only] && TypeOf(only.Variable).Kind == TypeKind.Record)
        {
            Assign(only, Assignments.RowOf(shape, row));
            return;
        }

        for (var i = 0; i < targets.Length; i++)
        {
            Assign(targets[i], Assignments.At(shape, row, i));
        }
    }

    public void Dispose() => Hold(-_bytes);

    private static TypedValue WithShape(TypedValue value) =>
        value is { Type.Shape: null, Value.Reference: RecordValue row } ? value with { Type = row.Shape.ToType() } : value;

    private static (RecordShape? Shape, int Position) FindField(TypedValue slot, string name)
    {
        var shape = (slot.Value.Reference as RecordValue)?.Shape ?? slot.Type.Shape;
        for (var i = 0; i < shape?.Fields.Length; i++)
        {
            if (shape.Fields[i].Name == name)
            {
                return (shape, i);
            }
        }

        return (shape, -1);
    }

    private SqlValue WithField(Place place, TypedValue slot, TypedValue given)
    {
        if (FindField(slot, place.Field!) is not ({ } shape, >= 0 and var position))
        {
            throw VariableBinder.NoField(place.Variable.Name, place.Field!, Read(place).Type);
        }

        var values = slot.Value.IsNull ? new SqlValue[shape.Fields.Length] : [.. RecordValue.Of(slot.Value).Values];
        values[position] = Assignments.Convert(given, shape.Fields[position].Type, state.Context);
        return RecordValue.Create(shape, values);
    }
}
