namespace OrleansGeo.Files.Values;

/// <summary>The two conventions by which a number, a date or bytes can be read.</summary>
[Flags]
internal enum Reading
{
    None = 0,

    /// <summary>With a decimal point, with the day before the month, or in base64.</summary>
    First = 1,

    /// <summary>With a decimal comma, with the month before the day, or in hexadecimal digits.</summary>
    Second = 2,

    Both = First | Second,
}

/// <summary>
/// A value by each convention, in a form that depends on none. A reading is null if the text is not valid by its convention.
/// </summary>
/// <param name="First">The value by <see cref="Reading.First"/>.</param>
/// <param name="Second">The value by <see cref="Reading.Second"/>.</param>
internal readonly record struct Readings(string? First, string? Second)
{
    public Reading Possible => (First is null ? Reading.None : Reading.First) | (Second is null ? Reading.None : Reading.Second);

    public bool IsAmbiguous => Possible == Reading.Both && First != Second;

    /// <summary>Returns the value by one convention. Without a convention, returns the only value; null if there is none or two.</summary>
    public string? By(Reading convention) => convention switch
    {
        Reading.First => First,
        Reading.Second => Second,
        _ => IsAmbiguous ? null : First ?? Second,
    };
}
