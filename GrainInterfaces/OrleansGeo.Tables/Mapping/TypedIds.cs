using System.Linq.Expressions;
using System.Reflection;

namespace OrleansGeo.Tables.Mapping;

/// <summary>Stores a type that wraps one value, such as <c>record struct OrderId(Guid Value)</c>, as that value.</summary>
internal static class TypedIds
{
    /// <summary>
    /// Returns the wrapped property; null if the type is not a typed id. The name tells a typed id from a nested object with one member.
    /// </summary>
    public static PropertyInfo? ValueOf(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance) is [{ Name: "Value" } value]
        && type.GetFields(BindingFlags.Public | BindingFlags.Instance).Length == 0
        && type.GetConstructor([value.PropertyType]) is not null
            ? value
            : null;

    public static ValueConverter<TId> ConverterOf<TId, TValue>(ValueConverter<TValue> inner)
    {
        var (id, value) = (Expression.Parameter(typeof(TId)), Expression.Parameter(typeof(TValue)));
        var unwrap = Expression.Lambda<Func<TId, TValue>>(Expression.Property(id, ValueOf(typeof(TId))!), id).Compile();
        var wrap = Expression.Lambda<Func<TValue, TId>>(Expression.New(typeof(TId).GetConstructor([typeof(TValue)])!, value), value)
            .Compile();
        return new(
            inner.Type, one => inner.ToDatum(unwrap(one) ?? throw new FormatException("its Value is null")),
            datum => wrap(inner.FromDatum(datum)));
    }
}
