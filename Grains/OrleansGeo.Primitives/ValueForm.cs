namespace OrleansGeo.Primitives;

/// <summary>The part of the spelling of a value that a column keeps. No form changes equality or order. The numbers are stored.</summary>
public enum ValueForm : byte
{
    /// <summary>JSON has its canonical text, minus zero is zero, and a decimal keeps trailing zeros up to 28 digits.</summary>
    Canonical = 0,

    /// <summary>Numbers keep all trailing zeros and the sign of zero, also inside JSON, whose text is otherwise canonical.</summary>
    Scaled = 1,

    /// <summary>JSON keeps its text, with the order of members, repeated members and white space.</summary>
    Verbatim = 2,
}

/// <summary>The forms of columns.</summary>
public static class ValueForms
{
    /// <summary>Returns the form of a column from its declared type of SQL, as the cluster names it, or null.</summary>
    public static ValueForm Of(string? sqlType) => sqlType switch
    {
        null => ValueForm.Canonical,
        "json" => ValueForm.Verbatim,
        _ when sqlType.StartsWith("json DOMAIN ", StringComparison.Ordinal) => ValueForm.Verbatim,
        _ => ValueForm.Scaled,
    };
}
