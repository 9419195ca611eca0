using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;

namespace OrleansGeo.Tables.Mapping;

/// <summary>
/// Maps objects of a type to rows. The map is created once per type by reflection, and compiled. A column is a public property that can be
/// read and that can be set by a constructor or a setter, including <c>init</c>. Its name is the property's name with a lower-case first
/// letter, unless <see cref="ColumnAttribute"/> sets another name. <see cref="NotMappedAttribute"/> excludes a property.
/// </summary>
internal sealed class RowMap<TRow>
    where TRow : class
{
    private static readonly Lazy<RowMap<TRow>> s_instance = new(() => new());
    private readonly Dictionary<string, int> _positions = new(StringComparer.Ordinal);
    private readonly Func<Datum[], TRow> _read;
    private readonly Func<TRow, Datum>[] _write;

    private RowMap()
    {
        var constructor = RowShape.ConstructorOf(typeof(TRow));
        Columns = RowShape.ColumnsOf(typeof(TRow), constructor);
        for (var i = 0; i < Columns.Length; i++)
        {
            if (!_positions.TryAdd(Columns[i].Column, i))
            {
                throw Columns[i].Wrong($"has the same column as the property {Columns[_positions[Columns[i].Column]].Property.Name}");
            }
        }

        _read = CompileRead(constructor);
        _write = [.. Columns.Select(CompileWrite)];
    }

    /// <summary>The map of the type. Throws <see cref="GeoMappingException"/> if the type cannot be mapped.</summary>
    public static RowMap<TRow> Instance => s_instance.Value;

    /// <summary>The mapped properties, in the order of their declaration.</summary>
    public ImmutableArray<ColumnMap> Columns { get; }

    /// <summary>Returns the position of a column by name, or -1.</summary>
    public int PositionOf(string column) => _positions.TryGetValue(column, out var position) ? position : -1;

    /// <summary>Returns the map of the property that a lambda names.</summary>
    public ColumnMap<TValue> ColumnOf<TValue>(Expression<Func<TRow, TValue>> property)
    {
        var name = property.Body is MemberExpression { Member: PropertyInfo named, Expression: ParameterExpression } ? named.Name : null;
        foreach (var column in Columns)
        {
            if (column.Property.Name == name && column is ColumnMap<TValue> typed)
            {
                return typed;
            }
        }

        throw new GeoMappingException(
            typeof(TRow), null, null, $"{property.Body} does not name a column of {typeof(TRow).Name}");
    }

    /// <summary>Converts a row to an object. Columns without a property are ignored.</summary>
    public TRow Read(Row row)
    {
        var values = new Datum[Columns.Length];
        foreach (var (column, value) in row.Values)
        {
            if (_positions.TryGetValue(column, out var position))
            {
                values[position] = value;
            }
        }

        return _read(values);
    }

    /// <summary>Returns the value of the column at a position, taken from its property.</summary>
    public Datum Write(TRow row, int position) => _write[position](row);

    /// <summary>Returns the definition of a table for rows of this type.</summary>
    public TableSpec ToSpec(string name, TableLocality locality, SurvivalGoal? survive)
    {
        var key = RowShape.KeyOf(Columns);
        if (key.IsEmpty)
        {
            throw new GeoMappingException(
                typeof(TRow), null, null, $"{typeof(TRow).Name} has no key: mark the key properties with [Key], or add a property Id");
        }

        return new(
            name,
            [.. Columns.Select(column => new ColumnSpec(column.Column, column.Type, column.AcceptsNull && !key.Contains(column)))],
            [.. key.Select(column => column.Column)],
            locality,
            survive);
    }

    private Func<Datum[], TRow> CompileRead(ConstructorInfo constructor)
    {
        var values = Expression.Parameter(typeof(Datum[]));
        var inConstructor = constructor.GetParameters()
            .Select(parameter => Columns.Single(column => RowShape.Sets(parameter, column.Property))).ToArray();
        var made = Expression.New(constructor, inConstructor.Select(Value));
        var set = Columns.Except(inConstructor).Select(column => Expression.Bind(column.Property, Value(column)));
        return Expression.Lambda<Func<Datum[], TRow>>(Expression.MemberInit(made, set), values).Compile();

        Expression Value(ColumnMap column) => Expression.Call(
            Expression.Constant(column), "Read", null, Expression.ArrayIndex(values, Expression.Constant(Columns.IndexOf(column))));
    }

    private static Func<TRow, Datum> CompileWrite(ColumnMap column)
    {
        var row = Expression.Parameter(typeof(TRow));
        var write = Expression.Call(Expression.Constant(column), "Write", null, Expression.Property(row, column.Property));
        return Expression.Lambda<Func<TRow, Datum>>(write, row).Compile();
    }
}

/// <summary>Reads the properties and constructors of a row type by reflection.</summary>
internal static class RowShape
{
    /// <summary>Returns the constructor that creates objects: one without parameters, or else the only one.</summary>
    public static ConstructorInfo ConstructorOf(Type type)
    {
        var all = type.GetConstructors();
        var chosen = Array.Find(all, one => one.GetParameters().Length == 0) ?? (all.Length == 1 ? all[0] : null);
        if (type.IsAbstract || chosen is null)
        {
            throw new GeoMappingException(
                type, null, null, $"{type.Name} cannot be created: it needs exactly one public constructor, or one without parameters");
        }

        var properties = PropertiesOf(type);
        foreach (var parameter in chosen.GetParameters())
        {
            if (!properties.Any(property => Sets(parameter, property)))
            {
                throw new GeoMappingException(
                    type, null, null, $"the constructor of {type.Name} has a parameter {parameter.Name} that is not a mapped property");
            }
        }

        return chosen;
    }

    public static ImmutableArray<ColumnMap> ColumnsOf(Type type, ConstructorInfo constructor)
    {
        var nullability = new NullabilityInfoContext();
        var parameters = constructor.GetParameters();
        var columns = ImmutableArray.CreateBuilder<ColumnMap>();
        foreach (var property in PropertiesOf(type))
        {
            var attribute = property.GetCustomAttribute<ColumnAttribute>();
            var column = attribute?.Name ?? JsonNamingPolicy.CamelCase.ConvertName(property.Name);
            var chosen = ChosenType(property, column, attribute?.TypeName);

            // Reference types without nullability information count as nullable.
            var acceptsNull = Nullable.GetUnderlyingType(property.PropertyType) is not null
                || (!property.PropertyType.IsValueType && nullability.Create(property).ReadState != NullabilityState.NotNull);
            columns.Add(ColumnMaps.Of(property, column, chosen, acceptsNull));
            if (property.SetMethod is not { IsPublic: true } && !Array.Exists(parameters, parameter => Sets(parameter, property)))
            {
                throw columns[^1].Wrong("cannot be set: give it a setter, or mark it [NotMapped]");
            }
        }

        return columns.DrainToImmutable();
    }

    /// <summary>
    /// Returns the key columns: those marked with [Key], ordered by their Order and then by declaration; if there are none, <c>Id</c>.
    /// </summary>
    public static ImmutableArray<ColumnMap> KeyOf(ImmutableArray<ColumnMap> columns)
    {
        var marked = columns.Where(column => column.Property.IsDefined(typeof(KeyAttribute)))
            .OrderBy(column => column.Property.GetCustomAttribute<ColumnAttribute>()?.Order ?? -1).ToImmutableArray();
        return marked.IsEmpty
            ? [.. columns.Where(column => string.Equals(column.Property.Name, "Id", StringComparison.OrdinalIgnoreCase))]
            : marked;
    }

    public static bool Sets(ParameterInfo parameter, PropertyInfo property) =>
        string.Equals(parameter.Name, property.Name, StringComparison.OrdinalIgnoreCase)
        && parameter.ParameterType == property.PropertyType;

    private static DatumType? ChosenType(PropertyInfo property, string column, string? typeName) => typeName switch
    {
        null => null,
        "json" => DatumType.Json,
        "datetime" when property.PropertyType == typeof(DateTime) || property.PropertyType == typeof(DateTime?) => DatumType.DateTime,
        _ => throw ColumnMap.Wrong(
            property, column,
            $"has the column type {typeName}; only json can be set, or datetime for a DateTime. Other column types follow from the "
            + "property's type"),
    };

    private static IEnumerable<PropertyInfo> PropertiesOf(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.GetMethod is { IsPublic: true } && property.GetIndexParameters().Length == 0
                && !property.IsDefined(typeof(NotMappedAttribute)))
            .OrderBy(property => property.MetadataToken);
}
