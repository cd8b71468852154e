# Delivery streams that write ORC files and load Redshift. With `changed`, each has other settings.

variable "endpoint" { type = string }
variable "receiver" { type = string }
variable "password" { type = string }
variable "changed" { type = bool }

provider "aws" {
  region = "us-east-1"
  endpoints {
    firehose = var.endpoint
    sts      = var.endpoint
  }
}

locals {
  role   = "arn:aws:iam::123456789012:role/loader"
  bucket = "arn:aws:s3:::lake"
}

resource "aws_kinesis_firehose_delivery_stream" "orc" {
  name        = "orc"
  destination = "extended_s3"
  extended_s3_configuration {
    role_arn       = local.role
    bucket_arn     = local.bucket
    buffering_size = 128
    data_format_conversion_configuration {
      input_format_configuration {
        deserializer {
          open_x_json_ser_de {}
        }
      }
      output_format_configuration {
        serializer {
          orc_ser_de {
            compression                             = var.changed ? "ZLIB" : null
            bloom_filter_columns                    = var.changed ? ["id"] : null
            bloom_filter_false_positive_probability = var.changed ? 0.01 : null
          }
        }
      }
      schema_configuration {
        database_name = "shop"
        table_name    = "orders"
        role_arn      = local.role
      }
    }
  }
}

resource "aws_kinesis_firehose_delivery_stream" "redshift" {
  name        = "redshift"
  destination = "redshift"
  redshift_configuration {
    role_arn           = local.role
    cluster_jdbcurl    = "jdbc:${var.receiver}"
    username           = "writer"
    password           = var.password
    data_table_name    = "orders"
    data_table_columns = var.changed ? "id" : null
    copy_options       = var.changed ? "JSON 'auto' GZIP;" : null
    retry_duration     = var.changed ? 60 : null
    s3_backup_mode     = var.changed ? "Enabled" : null
    s3_configuration {
      role_arn           = local.role
      bucket_arn         = local.bucket
      buffering_interval = var.changed ? 60 : null
      compression_format = var.changed ? "GZIP" : null
    }
    dynamic "s3_backup_configuration" {
      for_each = var.changed ? [1] : []
      content {
        role_arn   = local.role
        bucket_arn = local.bucket
        prefix     = "original/"
      }
    }
  }
}
