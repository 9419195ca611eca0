using System.Globalization;
using System.Linq.Expressions;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables.Predicates;

/// <summary>A column, or a value inside a json column, that a predicate compares.</summary>
/// <param name="Source">The part of the predicate.</param>
/// <param name="Column">The column.</param>
/// <param name="Path">The steps inside a json column.</param>
/// <param name="Type">The C# type of the value, without <see cref="Nullable{T}"/>.</param>
internal sealed record Operand<TRow>(Expression Source, ColumnMap Column, ImmutableArray<string> Path, Type Type)
    where TRow : class
{
    public bool CanBeNull => Column.AcceptsNull || !Path.IsEmpty;

    /// <summary>Finds the value that a part of a predicate names.</summary>
    /// <exception cref="GeoMappingException">The part computes something.</exception>
    public static Operand<TRow> Of(Expression part, ParameterExpression row)
    {
        if (part is UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked, Method: null } conversion
            && KeepsValue(Plain(conversion.Operand.Type), Plain(conversion.Type)))
        {
            return Of(conversion.Operand, row);
        }

        if (part is not MemberExpression { Expression: { } owner } access)
        {
            throw Refuse(part, "is not a column");
        }

        var type = Plain(part.Type);
        if (owner == row)
        {
            var column = RowMap<TRow>.Instance.Columns.FirstOrDefault(one => one.Property.Name == access.Member.Name);
            return new(part, column ?? throw Refuse(part, "is not a column"), [], type);
        }

        var outer = Of(owner, row);
        if (Nullable.GetUnderlyingType(owner.Type) is not null && access.Member.Name == nameof(Nullable<>.Value))
        {
            return outer;
        }

        var isJson = outer.Column.Type == DatumType.Json;
        if (isJson && JsonShapes.NameOf(outer.Type, access.Member) is { } name)
        {
            return new(part, outer.Column, outer.Path.Add(name), type);
        }

        if (!isJson && TypedIds.ValueOf(outer.Type) is { } value)
        {
            return new(part, ColumnMaps.Of(value, outer.Column.Column, null, outer.Column.AcceptsNull), [], type);
        }

        throw Refuse(part, "is not stored");
    }

    public static GeoMappingException Refuse(Expression part, string why) => new(
        typeof(TRow), null, null,
        $"the nodes cannot evaluate {part}, because it {why}. Compare columns with values, or filter the rows after the scan");

    public ScanCondition Test(ScanOperator test) => new ScanCondition(Column.Column, test, Datum.Null).At(Path);

    public ScanCondition Compare(ScanOperator comparison, object literal)
    {
        var isEquality = comparison is ScanOperator.Equal or ScanOperator.NotEqual;
        var isNumber = !Type.IsEnum && Type.GetTypeCode(Type) is >= TypeCode.SByte and <= TypeCode.Decimal;
        literal = Type.IsEnum ? Enum.ToObject(Type, literal) : literal;
        if (Column.Type == DatumType.Json)
        {
            // JSON has floats as their shortest digits, and times as texts in several forms.
            var isExact = isNumber ? Type != typeof(float) || literal is float
                : isEquality && (Type.IsEnum || Type == typeof(string) || Type == typeof(bool) || Type == typeof(Guid));
            if (!isExact)
            {
                throw Refuse(Source, "is stored as JSON, where only numbers are ordered, and only texts, enums and booleans are equal");
            }

            return ConditionBuilder<TRow>.CompareJson(Column, Path, comparison, literal);
        }

        if (literal is double.NaN or float.NaN)
        {
            throw Refuse(Source, "is compared with NaN, which equals nothing in C# but equals itself in a column");
        }

        if (Column.Type == DatumType.Bytes || Type == typeof(Uri) || !(isEquality || (!Type.IsEnum && TypedIds.ValueOf(Type) is null)))
        {
            throw Refuse(Source, "is compared differently in C# and in its column");
        }

        return new(Column.Column, comparison, Column.Type switch
        {
            DatumType.Int64 when isNumber => Datum.FromInt64(Convert.ToInt64(literal, CultureInfo.InvariantCulture)),
            DatumType.Float64 when literal is double number => Datum.FromAnyFloat64(number),
            _ => Column.WriteObject(literal),
        });
    }

    private static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    // The compiler widens small numbers and enums before it compares them.
    private static bool KeepsValue(Type from, Type to) => from == to || (Type.GetTypeCode(from), Type.GetTypeCode(to)) switch
    {
        var (source, target) when source == target => from.IsEnum && !to.IsEnum,
        ( >= TypeCode.SByte and <= TypeCode.UInt16, TypeCode.Int32) => !to.IsEnum,
        ( >= TypeCode.SByte and <= TypeCode.UInt32, TypeCode.Int64) => !to.IsEnum,
        (TypeCode.Single, TypeCode.Double) => true,
        _ => false,
    };
}
